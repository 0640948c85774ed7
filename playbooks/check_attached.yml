---
# Checks that the inventory names a running cluster that "wktriage watch" can watch from this machine.
- name: Check the running cluster
  hosts: wk_stack
  gather_facts: false
  tasks:
    - name: Refuse other machines
      ansible.builtin.fail:
        msg: >-
          watch runs on one machine, and {{ inventory_hostname }} is another one. Start it there, or name the API
          addresses that this machine reaches in wk_api_urls of localhost
      when: ansible_connection | default('ssh') != 'local'

    - name: Check what was asked
      wukongim.triage.wk_request:
        attached: true
      run_once: true

    - name: Answer
      ansible.builtin.import_tasks: tasks/succeeded.yml

- name: Fail without hosts
  ansible.builtin.import_playbook: plays/require_hosts.yml
