---
- name: Wait for the measurement to start
  wukongim.triage.wk_collector:
    state: opened
    request: "{{ evidence_request }}"
    python: "{{ evidence_python }}"
  register: evidence_window
