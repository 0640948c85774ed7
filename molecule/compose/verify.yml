---
- name: Verify
  hosts: wk_stack
  gather_facts: false
  vars:
    bundle: "{{ runs_dir }}/{{ wk_first_bundle }}"
    topology: "{{ lookup('ansible.builtin.file', bundle ~ '/topology.json') | from_json }}"
    manifest: "{{ lookup('ansible.builtin.file', bundle ~ '/manifest.json') | from_json }}"
  tasks:
    - name: Look at the exported topology
      ansible.builtin.assert:
        that:
          - topology.driver == 'compose'
          - topology.project == stack_project
          - topology.nodes | map(attribute='name') == ['wk-node1', 'wk-node2', 'wk-node3']
          - topology.nodes | map(attribute='handle.kind') | unique == ['container']
          - topology.sim.status_url == 'http://127.0.0.1:25004/status'
          - manifest.mode == 'clean'
        fail_msg: "{{ topology }}; {{ manifest }}"
        quiet: true

    - name: Look at the bundle
      ansible.builtin.command:
        argv: ["{{ ansible_playbook_python }}", "{{ wk_check_bundle }}", "{{ bundle }}"]
      changed_when: false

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

    - name: Nothing of a user's own stack was touched
      ansible.builtin.assert:
        that: (wukongim_checkout ~ '/docker/' ~ item) is not exists
        fail_msg: "{{ item }} was made"
        quiet: true
      loop: [dev-cluster, dev-sim]

    - name: Tear down
      ansible.builtin.include_tasks: ../shared/tasks/teardown.yml

    - name: Look for containers
      ansible.builtin.command:
        argv: [docker, ps, -aq, --filter, "label=com.docker.compose.project={{ stack_project }}"]
      register: left
      changed_when: false

    - name: The containers are gone and the data is there
      ansible.builtin.assert:
        that:
          - left.stdout == ''
          - (data_root ~ '/node1/logs/app.log') is exists
        fail_msg: "Got {{ left.stdout }}"
        quiet: true
