---
# The replay driver: stand-ins on this machine, which say whose recording they serve.
- name: Drive the replayed stack
  hosts: wk_stack
  gather_facts: false
  vars:
    stack_request: "{{ wk_request }}"
    stack_work_dir: "{{ runs_dir }}/.work/trial"
  tasks:
    - name: Check the request and the hosts
      ansible.builtin.include_role:
        name: wukongim.triage.preflight

    - name: Make the run's own folder
      ansible.builtin.file:
        path: "{{ stack_work_dir }}"
        state: directory
        mode: "0755"

    - name: Go through the states in check mode
      ansible.builtin.include_tasks: tasks/state.yml
      loop:
        - {state: created, changed: true, check: true}
        - {state: started, changed: true, check: true}
      loop_control: &wanted
        loop_var: wanted
        label: "{{ wanted.state }}"

    - name: It made nothing
      ansible.builtin.assert:
        that:
          - (runs_dir ~ '/.replay') is not exists
          - (stack_work_dir ~ '/topology.json') is not exists
          - (stack_work_dir ~ '/stack.json') is not exists
        fail_msg: "Got {{ lookup('ansible.builtin.pipe', 'ls -AR ' ~ runs_dir | dirname) }}"
        quiet: true

    - name: Start the stack, twice
      ansible.builtin.include_tasks: tasks/state.yml
      loop:
        - {state: created, changed: true}
        - {state: started, changed: true}
        - {state: started, changed: false}
      loop_control: *wanted
