---
- name: Plan the stack
  ansible.builtin.import_tasks: ../plan.yml

- name: Provide the image
  ansible.builtin.import_tasks: image.yml

- name: Identify the stack
  wukongim.triage.wk_stack:
    state: identified
    request: "{{ stack_request }}"
    work_dir: "{{ stack_work_dir }}"
    hosts: "{{ ansible_play_hosts_all }}"
    templates: "{{ stack_own_templates }}"
    reports: "{{ {inventory_hostname: stack_image.report} }}"
  register: stack_result
  run_once: true
