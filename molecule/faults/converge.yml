---
# Stand-ins for the binaries run as processes. They have no gateway, so the client must give up.
- name: Restart two nodes in turn
  hosts: wk_stack
  gather_facts: false
  vars:
    client_dir: "{{ runs_dir }}/.work/{{ wk_request.bundle_id }}/client"
    steps: "{{ lookup('ansible.builtin.file', client_dir ~ '/faults.jsonl').splitlines() | map('from_json') }}"
    history: "{{ lookup('ansible.builtin.file', client_dir ~ '/history.jsonl').splitlines() | map('from_json') }}"
  tasks:
    - name: Check the request and the hosts
      ansible.builtin.include_role:
        name: wukongim.triage.preflight

    - name: Open the run
      wukongim.triage.wk_run:
        state: opened
        request: "{{ wk_request }}"

    - name: Start the nodes
      ansible.builtin.include_role:
        name: wukongim.triage.stack
      vars:
        stack_state: "{{ item }}"
        stack_request: "{{ wk_request }}"
      loop: [created, started]

    - name: Start the client
      ansible.builtin.include_role:
        name: wukongim.triage.verifying_client
      vars:
        verifying_client_request: "{{ wk_request }}"

    - name: The history says why the client gave up
      ansible.builtin.assert:
        that: not verifying_client_result.sending and '/user/token' in history[-1].error
        fail_msg: "Got {{ history }}"
        quiet: true

    - name: Inject the fault in check mode
      ansible.builtin.import_role:
        name: wukongim.triage.faults
      check_mode: true

    - name: Check mode has only announced the fault
      ansible.builtin.assert:
        that: faults_result.changed and (client_dir ~ '/faults.jsonl') is not exists
        fail_msg: "Got {{ faults_result }}"
        quiet: true

    - name: Ask for the fault twice
      ansible.builtin.include_role:
        name: wukongim.triage.faults
      loop: [first, second]

    - name: Each node was restarted once
      ansible.builtin.assert:
        that:
          - not faults_result.changed
          - steps | map(attribute='nodes') | flatten == ['wk-node1', 'wk-node1', 'wk-node2', 'wk-node2']
          - steps | map(attribute='action') == ['inject', 'heal'] * 2
          - steps | map(attribute='effective') is all
        fail_msg: "Got {{ steps }}"
        quiet: true
