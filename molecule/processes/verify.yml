---
- name: Verify
  hosts: wk_stack
  gather_facts: false
  vars:
    bundle: "{{ runs_dir }}/{{ wk_first_bundle }}"
    topology: "{{ lookup('ansible.builtin.file', bundle ~ '/topology.json') | from_json }}"
    manifest: "{{ lookup('ansible.builtin.file', bundle ~ '/manifest.json') | from_json }}"
    node: "{{ topology.nodes[0] }}"
    written: "{{ lookup('ansible.builtin.file', node.handle.pid_file | dirname ~ '/wukongim.toml') }}"
  tasks:
    - name: Look at the exported topology
      ansible.builtin.assert:
        that:
          - topology.driver == 'processes'
          - topology.project == stack_project
          - topology.nodes | map(attribute='name') == ['wk-node1']
          - topology.nodes | map(attribute='handle.kind') | unique == ['process']
          - topology.sim.status_url == 'http://127.0.0.1:25100/status'
          - manifest.mode == 'clean'
          - written is search('workers = 1$')
          - lookup('ansible.builtin.file', bundle ~ '/config/node1.toml') is search('workers = 1$')
        fail_msg: "{{ topology }}; {{ manifest }}"
        quiet: true

    - name: Look at both bundles
      ansible.builtin.command:
        argv:
          - "{{ ansible_playbook_python }}"
          - "{{ wk_check_bundle }}"
          - "{{ runs_dir }}/{{ item }}"
          - compose-config.yml
          - docker-stats.jsonl
      loop: ["{{ wk_first_bundle }}", "{{ wk_second_bundle }}"]
      changed_when: false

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

    - name: Tear down
      ansible.builtin.include_tasks: ../shared/tasks/teardown.yml

    - name: Both stacks are gone, and the data is there
      ansible.builtin.assert:
        that:
          - stack_result.changed
          - (runs_dir ~ '/.processes/' ~ stack_project) is not exists
          - (runs_dir ~ '/.processes/' ~ stack_project ~ '-beside') is not exists
          - (data_root ~ '/node1/logs/app.log') is exists
        fail_msg: "{{ stack_result }}; {{ lookup('ansible.builtin.pipe', 'ls -AR ' ~ runs_dir | dirname) }}"
        quiet: true
