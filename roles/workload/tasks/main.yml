---
- name: Wait for the nodes
  ansible.builtin.import_tasks: ready.yml

- name: Start the simulator
  ansible.builtin.import_tasks: start.yml
