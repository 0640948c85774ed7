---
- name: Follow the collector
  ansible.builtin.import_tasks: follow.yml

- name: Fetch the evidence from the hosts
  ansible.builtin.import_tasks: hand_in.yml

- name: Pack the evidence
  ansible.builtin.import_tasks: pack.yml
