---
- name: Start the nodes
  wukongim.triage.wk_compose:
    state: started
    project: "{{ stack_request.project }}"
    services: "{{ stack_request.own.nodes }}"
  register: stack_result
