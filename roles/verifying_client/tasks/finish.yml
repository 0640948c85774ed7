---
- name: Read all channels from all nodes
  wukongim.triage.wk_client:
    state: finished
    request: "{{ verifying_client_request }}"
  run_once: true
