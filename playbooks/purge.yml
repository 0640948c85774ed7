---
# Lists the data, copied binaries and unfetched evidence on the hosts. With -e purge_confirmed=true, it removes them.
# "wktriage teardown --purge" asks for confirmation instead.
- name: Purge
  hosts: wk_stack
  gather_facts: false
  tasks:
    - name: Check the request and finish interrupted runs
      ansible.builtin.include_role:
        name: wukongim.triage.preflight
        tasks_from: claim
      vars:
        preflight_needs_stack: false

    - name: Lock the second stack that comparisons use
      wukongim.triage.wk_lock:
        request: >-
          {{ wk_request
             | combine({'project': wk_request.project ~ '-beside', 'data_root': wk_request.data_root ~ '-beside'}) }}
        brief: true
      when: purge_confirmed | default(false) | bool

    - name: Remove a stack that still runs
      ansible.builtin.include_role:
        name: wukongim.triage.stack
      vars:
        stack_state: absent
        stack_request: "{{ wk_request }}"
      when: purge_confirmed | default(false) | bool

    - name: Remove the files of earlier runs
      wukongim.triage.wk_purge:
        data_root: "{{ wk_request.data_root }}"
        host_dir: "{{ wk_request.host_dir }}"
      register: purge_left
      check_mode: "{{ ansible_check_mode or not purge_confirmed | default(false) | bool }}"

    - name: Show what was removed
      ansible.builtin.debug:
        msg: "{{ inventory_hostname }}: {{ purge_left.msg }}"

    - name: Publish the result
      ansible.builtin.import_tasks: tasks/succeeded.yml

- name: Fail if the inventory has no hosts
  ansible.builtin.import_playbook: plays/require_hosts.yml
