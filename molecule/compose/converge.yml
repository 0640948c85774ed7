---
# The compose driver on a real engine, state by state, with stand-ins for WuKongIM.
- name: Drive the compose stack
  hosts: wk_stack
  gather_facts: false
  vars:
    wk_scenario: custom
    wk_users: 20
    wk_person_channels: 5
    wk_connect_rate: 50
    wk_node_env: {WK_LOG_LEVEL: debug}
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

    - name: Go through the states
      ansible.builtin.include_tasks: ../shared/tasks/state.yml
      loop:
        - {state: absent, changed: false}
        - {state: created, changed: true, check: true}
        - {state: created, changed: true}
        - {state: started, changed: true, check: true}
        - {state: started, changed: true}
        - {state: started, changed: false}
        - {state: loaded, changed: true, role: workload}
        - {state: loaded, changed: false, role: workload}
      loop_control:
        loop_var: wanted
        label: "{{ wanted.state }}"
