---
- name: Create the bundle
  wukongim.triage.wk_run:
    state: packed
    request: "{{ evidence_request }}"
    secrets_file: "{{ evidence_secrets_file }}"
    interrupted: "{{ evidence_interrupted }}"
  run_once: true
