---
- name: Verify
  hosts: wk_stack
  gather_facts: false
  vars:
    topology: "{{ lookup('ansible.builtin.file', runs_dir ~ '/.work/trial/topology.json') | from_json }}"
    stack: "{{ lookup('ansible.builtin.file', runs_dir ~ '/.work/trial/stack.json') | from_json }}"
    node: "{{ topology.nodes[0] }}"
    written: "{{ lookup('ansible.builtin.file', node.handle.pid_file | dirname ~ '/wukongim.toml') }}"
  tasks:
    - name: Look at the exported topology
      ansible.builtin.assert:
        that:
          - topology.driver == 'processes'
          - topology.project == stack_project
          - topology.nodes | map(attribute='name') == ['wk-node1', 'wk-node2', 'wk-node3']
          - topology.nodes | map(attribute='handle.kind') | unique == ['process']
          - topology.sim.status_url == 'http://127.0.0.1:25100/status'
          - stack.mode_measured == 'clean'
          - written is search('workers = 1$')
          - written == lookup('ansible.builtin.file', stack.node_configs[node.name])
          - "'compose-config.yml' in stack.cannot_tell"
        fail_msg: "{{ topology }}; {{ stack }}"
        quiet: true

    - name: Wait for every node
      ansible.builtin.wait_for:
        port: "{{ item.api_url | urlsplit('port') }}"
        timeout: 30
      loop: "{{ topology.nodes }}"
      loop_control:
        label: "{{ item.name }}"

    # The recording has these at any time, but its health only for 15 s after a scrape.
    - name: Ask every node for its goroutines
      ansible.builtin.uri:
        url: "{{ item.api_url }}/debug/pprof/goroutine?debug=2"
      loop: "{{ topology.nodes }}"
      loop_control:
        label: "{{ item.name }}"

    - name: Read the processes' variables
      ansible.builtin.shell:
        cmd: set -o pipefail; tr '\0' '\n' < /proc/$(cut -d' ' -f1 {{ item | quote }})/environ | grep ^WK_
        executable: /bin/bash
      loop: "{{ [node.handle.pid_file, topology.sim.handle.pid_file] }}"
      register: env_of
      changed_when: false

    - name: Look who got which
      ansible.builtin.assert:
        that:
          - env_of.results[0].stdout == 'WK_LOG_LEVEL=debug'
          - "'WK_SIM_USERS=20' in env_of.results[1].stdout_lines"
          - "'WK_LOG_LEVEL' not in env_of.results[1].stdout"
        fail_msg: "Got {{ env_of.results | map(attribute='stdout') }}"
        quiet: true

    - name: Freeze a node, wake it up, kill it, start it, restart it
      ansible.builtin.command:
        argv: "{{ node.verbs[item] }}"
      loop: [pause, unpause, kill, start, restart]
      changed_when: true

    - name: Stop it and look at its log
      ansible.builtin.command:
        argv: "{{ node.verbs[item] }}"
      loop: [stop, logs]
      register: acted
      changed_when: item == 'stop'

    - name: It is gone and has left a log
      ansible.builtin.assert:
        that: acted.results[1].stdout | length > 0
        fail_msg: "Got {{ acted.results }}"
        quiet: true

    - name: Nothing listens on its port any more
      ansible.builtin.wait_for:
        host: 127.0.0.1
        port: "{{ node.api_url | urlsplit('port') }}"
        state: stopped
        timeout: 5

- name: Run a scenario on five nodes, on what was left running
  hosts: wk_stack
  gather_facts: false
  vars:
    wk_scenario: custom
    wk_counters: true
    wk_duration: 15 # seconds, so that a machine that hangs for two of them does not spoil the window
    wk_users: 20
    wk_person_channels: 5
  tasks:
    - name: Ask for five nodes
      ansible.builtin.set_fact:
        wk_node_count: 5

    - name: Check the request and the hosts
      ansible.builtin.include_role:
        name: wukongim.triage.preflight

    - name: Keep accumulated data
      ansible.builtin.include_tasks: ../shared/tasks/accumulated.yml

    - name: Run the scenario
      ansible.builtin.include_role:
        name: wukongim.triage.run
      vars:
        run_request: "{{ wk_request }}"

    - name: The clean run removed the old data
      ansible.builtin.assert:
        that: old_data is not exists
        fail_msg: "{{ old_data }} is still there"
        quiet: true

    - name: Look at the bundle
      ansible.builtin.command:
        argv:
          - "{{ ansible_playbook_python }}"
          - ../shared/files/check_bundle.py
          - "{{ runs_dir }}/{{ wk_request.bundle_id }}"
          - compose-config.yml
          - docker-stats.jsonl
        chdir: "{{ playbook_dir }}"
      changed_when: false

- name: Take it down
  hosts: wk_stack
  gather_facts: false
  tasks:
    - name: Tear down
      ansible.builtin.include_tasks: ../shared/tasks/teardown.yml

    - name: That changes nothing, and the data is there
      ansible.builtin.assert:
        that:
          - not stack_result.changed
          - (runs_dir ~ '/.processes/' ~ stack_project) is not exists
          - (data_root ~ '/node1/logs/app.log') is exists
        fail_msg: "{{ stack_result }}; {{ lookup('ansible.builtin.pipe', 'ls -AR ' ~ runs_dir | dirname) }}"
        quiet: true
