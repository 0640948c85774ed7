---
- name: Stop and remove the containers
  wukongim.triage.wk_compose:
    state: absent
    project: "{{ stack_request.project }}"
    directory: "{{ stack_directory }}"
  register: stack_result
