---
# The processes driver on this machine, with stand-ins for the binaries.
- name: Meet what must not be touched
  hosts: wk_stack
  gather_facts: false
  vars:
    wk_scenario: smoke-default
  tasks:
    - name: Say that this is no benchmark host
      ansible.builtin.set_fact:
        wk_benchmark_host: false

    - name: Ask for a run on it
      ansible.builtin.include_tasks: ../shared/tasks/refused.yml
      loop: [clean, accumulated]
      loop_control:
        loop_var: kind
      vars:
        request: {says: benchmark host, mode: "{{ kind }}"}

    - name: Say that it is one after all
      ansible.builtin.set_fact:
        wk_benchmark_host: true

    - name: Make a folder that is not the harness's
      ansible.builtin.file:
        path: "{{ data_root }}"
        state: directory
        mode: "0700"

    - name: Put a stranger's file where data would go
      ansible.builtin.copy:
        content: precious
        dest: "{{ data_root }}/file"
        mode: "0600"

    - name: Ask for a clean run on it
      ansible.builtin.include_tasks: ../shared/tasks/refused.yml
      vars:
        request: {says: "mode=clean will not empty"}

    - name: Remove the stranger's file
      ansible.builtin.file:
        path: "{{ data_root }}"
        state: absent

    - name: Ask for a port that someone else holds
      ansible.builtin.include_tasks: ../shared/tasks/held.yml
      vars:
        thing: {what: port, name: "{{ wk_first_port + 21 }}", says: "port 25121 is held by pid"}

- name: Drive the processes
  hosts: wk_stack
  gather_facts: false
  vars:
    wk_scenario: custom
    wk_users: 20
    wk_person_channels: 5
    wk_node_env: {WK_LOG_LEVEL: debug}
    stack_node_template: own.toml.j2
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
      ansible.builtin.include_tasks: ../shared/tasks/state.yml
      loop:
        - {state: absent, changed: false, check: true}
        - {state: identified, changed: false, check: true}
        - {state: created, changed: true, check: true}
        - {state: started, changed: true, check: true}
      loop_control: &wanted
        loop_var: wanted
        label: "{{ wanted.state }}"

    - name: It made nothing
      ansible.builtin.assert:
        that:
          - (runs_dir ~ '/.processes') is not exists
          - data_root is not exists
          - (stack_work_dir ~ '/topology.json') is not exists
          - (stack_work_dir ~ '/stack.json') is not exists
        fail_msg: "Got {{ lookup('ansible.builtin.pipe', 'ls -AR ' ~ runs_dir | dirname) }}"
        quiet: true

    - name: Go through the states, each of them twice
      ansible.builtin.include_tasks: ../shared/tasks/state.yml
      loop:
        - {state: absent, changed: false}
        - {state: identified, changed: false}
        - {state: identified, changed: false}
        - {state: created, changed: true}
        - {state: started, changed: true}
        - {state: created, changed: true} # anew, as on any driver: what runs is stopped
        - {state: started, changed: true, check: true}
        - {state: started, changed: true}
        - {state: started, changed: false}
        - {state: started, changed: false, check: true}
        - {state: loaded, changed: true, check: true, role: workload}
        - {state: loaded, changed: true, role: workload}
        - {state: loaded, changed: false, role: workload}
        - {state: absent, changed: true, check: true}
      loop_control: *wanted

    - name: Look at the host while the stack runs
      ansible.builtin.include_role:
        name: wukongim.triage.preflight
