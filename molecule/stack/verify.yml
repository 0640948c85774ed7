---
- name: Verify
  hosts: wk_stack
  gather_facts: false
  vars:
    topology: "{{ lookup('ansible.builtin.file', runs_dir ~ '/.work/trial/topology.json') | from_json }}"
    health_urls: "{{ topology.nodes | map(attribute='api_url') | product(['/healthz']) | map('join') }}"
  tasks:
    - name: Ask every stand-in
      ansible.builtin.uri:
        url: "{{ item }}"
        status_code: [200, 501, 503] # 501: long after a scrape, its health is not recorded
      loop: "{{ health_urls + [topology.sim.status_url] }}"
      register: answers

    - name: Each names the recording
      ansible.builtin.assert:
        that:
          - topology.driver == 'replay'
          - answers.results | map(attribute='x_replay_of') | unique == [topology.replay_of]
        fail_msg: "{{ topology }}; {{ answers.results }}"
        quiet: true

    - name: Ask for what nobody recorded
      ansible.builtin.uri:
        url: "{{ topology.nodes[0].api_url }}/debug/nothing"
        status_code: [404, 501]
        return_content: true
      register: unknown

    - name: It is not made up
      ansible.builtin.assert:
        that: "'not recorded' in unknown.content"
        fail_msg: "Got {{ unknown.content }}"
        quiet: true

    - name: Tear down
      ansible.builtin.include_tasks: ../shared/tasks/teardown.yml

    - name: Nothing listens any more
      ansible.builtin.wait_for:
        host: 127.0.0.1
        port: "{{ topology.sim.status_url | urlsplit('port') }}"
        state: stopped
        timeout: 5

    - name: Remove the stack once more
      ansible.builtin.include_role:
        name: wukongim.triage.stack
      vars:
        stack_state: absent
        stack_request: "{{ wk_request }}"

    - name: That changes nothing
      ansible.builtin.assert:
        that: not stack_result.changed
        fail_msg: "Got {{ stack_result }}"
        quiet: true
