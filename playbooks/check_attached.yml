---
# Checks that the inventory names a running cluster that "wktriage watch" can watch from this machine.
- name: Check the running cluster
  hosts: wk_stack
  gather_facts: false
  tasks:
    - name: Reject remote hosts
      ansible.builtin.fail:
        msg: >-
          watch runs on one machine, but {{ inventory_hostname }} is a remote host. Run wktriage watch on that host.
          To watch from this machine instead, use localhost in the inventory and set wk_api_urls to the nodes' API URLs.
      when: ansible_connection | default('ssh') != 'local'

    - name: Check the request
      wukongim.triage.wk_request:
        attached: true
      run_once: true

    - name: Publish the result
      ansible.builtin.import_tasks: tasks/succeeded.yml

- name: Fail if the inventory has no hosts
  ansible.builtin.import_playbook: plays/require_hosts.yml
