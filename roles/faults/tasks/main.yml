---
# One task does both, because the time between two tasks would add to the length of the fault.
- name: Inject the fault and heal it
  wukongim.triage.wk_fault:
    state: injected
    request: "{{ faults_request }}"
  throttle: "{{ 1 if faults_request.verification.fault | default('') == 'rolling-restart' else 0 }}"
  register: faults_result

- name: Wait until the leaders of the slots have settled
  wukongim.triage.wk_fault:
    state: over
    request: "{{ faults_request }}"
  run_once: true
