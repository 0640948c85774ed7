---
- name: Start the load
  ansible.builtin.include_tasks: start.yml
  when: workload_to_start
