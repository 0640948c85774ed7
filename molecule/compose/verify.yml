---
- name: Verify
  hosts: wk_stack
  gather_facts: false
  vars:
    topology: "{{ lookup('ansible.builtin.file', runs_dir ~ '/.work/trial/topology.json') | from_json }}"
    stack: "{{ lookup('ansible.builtin.file', runs_dir ~ '/.work/trial/stack.json') | from_json }}"
  tasks:
    - name: Look at the exported topology
      ansible.builtin.assert:
        that:
          - topology.driver == 'compose'
          - topology.project == stack_project
          - topology.nodes | map(attribute='name') == ['wk-node1', 'wk-node2', 'wk-node3']
          - topology.nodes | map(attribute='handle.kind') | unique == ['container']
          - topology.sim.status_url == 'http://127.0.0.1:25004/status'
          - stack.mode_measured == 'clean'
        fail_msg: "{{ topology }}; {{ stack }}"
        quiet: true

    # The recording has these at any time, but its health only for 15 s after a scrape.
    - name: Ask every node for its goroutines
      ansible.builtin.uri:
        url: "{{ item.api_url }}/debug/pprof/goroutine?debug=2"
      loop: "{{ topology.nodes }}"
      loop_control:
        label: "{{ item.name }}"

    - name: Ask the simulator
      ansible.builtin.uri:
        url: "{{ topology.sim.status_url }}"

    - name: Read the variables that the containers got
      ansible.builtin.command:
        argv: [docker, inspect, --format, "{% raw %}{{json .Config.Env}}{% endraw %}", "{{ item }}"]
      loop: "{{ [topology.nodes[0].handle.id, topology.sim.handle.id] }}"
      register: env_of
      changed_when: false

    - name: Look who got which
      ansible.builtin.assert:
        that:
          - "'WK_LOG_LEVEL=debug' in env_of.results[0].stdout"
          - "'WK_SIM_' not in env_of.results[0].stdout"
          - "'WK_SIM_USERS=20' in env_of.results[1].stdout"
          - "'WK_LOG_LEVEL' not in env_of.results[1].stdout"
        fail_msg: "Got {{ env_of.results | map(attribute='stdout') }}"
        quiet: true

    - name: Look for what a user's own stack would have
      ansible.builtin.stat:
        path: "{{ wukongim_checkout }}/docker/{{ item }}"
      loop: [dev-cluster, dev-sim]
      register: users_own

    - name: Nothing of it was touched
      ansible.builtin.assert:
        that: not users_own.results | map(attribute='stat.exists') is any
        fail_msg: "Got {{ users_own.results }}"
        quiet: true

- name: Run a scenario on what was left running
  hosts: wk_stack
  gather_facts: false
  vars:
    wk_scenario: custom
    wk_duration: 15 # as in the processes scenario
    wk_users: 20
    wk_person_channels: 5
    beside:
      project: "{{ stack_project }}-beside"
      data_root: "{{ data_root }}-beside"
      port_offset: 500 # replays of other tests have the ports from 26000
      bundle_id: 20260101T000000Z-custom-0002
  tasks:
    - name: Check the request and the hosts
      ansible.builtin.include_role:
        name: wukongim.triage.preflight

    - name: Keep accumulated data
      ansible.builtin.include_tasks: ../shared/tasks/accumulated.yml

    - name: Take the lock of a second stack
      wukongim.triage.wk_lock:
        request: "{{ wk_request | combine(beside) }}"

    - name: Run the scenario on two stacks at once
      ansible.builtin.include_role:
        name: wukongim.triage.pair
        tasks_from: run
      vars:
        pair_requests: ["{{ wk_request }}", "{{ wk_request | combine(beside) }}"]
        pair_purpose: target

    - name: The clean run removed the old data
      ansible.builtin.assert:
        that: old_data is not exists
        fail_msg: "{{ old_data }} is still there"
        quiet: true

    - name: Look at both bundles
      ansible.builtin.command:
        argv:
          - "{{ ansible_playbook_python }}"
          - ../shared/files/check_bundle.py
          - "{{ runs_dir }}/{{ item }}"
        chdir: "{{ playbook_dir }}"
      loop: ["{{ wk_request.bundle_id }}", "{{ beside.bundle_id }}"]
      changed_when: false

- name: Take it down
  hosts: wk_stack
  gather_facts: false
  tasks:
    - name: Tear down
      ansible.builtin.include_tasks: ../shared/tasks/teardown.yml

    - name: Look for containers
      ansible.builtin.command:
        argv: [docker, ps, -aq, --filter, "label=com.docker.compose.project={{ stack_project }}"]
      register: left
      changed_when: false

    - name: Look for the data
      ansible.builtin.stat:
        path: "{{ data_root }}/node1/logs/app.log"
      register: data

    - name: The containers are gone and the data is there
      ansible.builtin.assert:
        that:
          - left.stdout == ''
          - data.stat.exists
        fail_msg: "{{ left.stdout }}; {{ data.stat }}"
        quiet: true
