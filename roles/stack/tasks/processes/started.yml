---
- name: Start the nodes
  ansible.builtin.import_tasks: ../start_nodes.yml
