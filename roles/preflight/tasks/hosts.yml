---
- name: Take the lock and finish interrupted runs
  ansible.builtin.import_tasks: lock.yml

- name: Check the hosts
  ansible.builtin.import_tasks: look.yml
