---
- name: Start the simulator
  wukongim.triage.wk_compose:
    state: started
    project: "{{ stack_request.project }}"
    services: [wk-sim]
  register: stack_result
