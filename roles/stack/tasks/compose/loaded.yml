---
- name: Start the simulator
  wukongim.triage.wk_compose:
    state: started
    project: "{{ stack_request.project }}"
    beside: "{{ stack_beside.project | default(omit) }}"
    services: [wk-sim]
  register: stack_result
