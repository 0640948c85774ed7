---
- name: Monitor the measurement
  wukongim.triage.wk_collector:
    state: followed
    request: "{{ evidence_request }}"
    python: "{{ evidence_python }}"
  register: evidence_result
