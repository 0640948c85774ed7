---
- name: Inspect the stack
  ansible.builtin.import_tasks: ../inspect.yml

- name: Plan the stack for this version of WuKongIM
  ansible.builtin.import_tasks: ../plan.yml
  vars:
    stack_reports: "{{ stack_inspections }}"

- name: Render the templates
  ansible.builtin.import_tasks: render.yml

- name: Identify the stack
  wukongim.triage.wk_stack:
    state: identified
    request: "{{ stack_request }}"
    work_dir: "{{ stack_work_dir }}"
    hosts: "{{ ansible_play_hosts_all }}"
    templates: "{{ stack_own_templates }}"
    reports: "{{ stack_inspections }}"
  register: stack_result
  run_once: true
