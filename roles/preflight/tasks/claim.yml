---
- name: Check the request
  ansible.builtin.import_tasks: request.yml

- name: Take the lock and finish interrupted runs
  ansible.builtin.import_tasks: lock.yml
