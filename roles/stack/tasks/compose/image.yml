---
- name: Find or build the image
  wukongim.triage.wk_compose:
    state: built
    project: "{{ stack_request.project }}"
    files: ["{{ stack_plan.compose_file }}"]
    services: "{{ stack_request.own.nodes }}"
    image: "{{ stack_plan.image }}"
    build: "{{ stack_plan.build }}"
    source: "{{ stack_plan.source }}"
    source_changed_at: "{{ stack_plan.source_changed_at }}"
  register: stack_image

- name: Inspect the stack
  ansible.builtin.import_tasks: ../inspect.yml

- name: Plan the stack for this version of WuKongIM
  ansible.builtin.import_tasks: ../plan.yml
  vars:
    stack_reports: "{{ stack_inspections }}"
