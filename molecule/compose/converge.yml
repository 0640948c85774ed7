---
# A run on a real engine, with stand-ins for WuKongIM. Its stack is kept for verify.yml.
- name: Run a scenario in containers
  hosts: wk_stack
  gather_facts: false
  vars:
    wk_scenario: custom
    wk_duration: 10 # seconds, so that a machine that hangs for two of them does not spoil the window
    wk_users: 20
    wk_person_channels: 5
    wk_connect_rate: 50
    wk_node_env: {WK_LOG_LEVEL: debug}
    wk_keep_stack: true
    wk_bundle_id: "{{ wk_first_bundle }}"
  tasks:
    - name: Run the scenario
      ansible.builtin.include_role:
        name: wukongim.triage.triage
      vars:
        triage_purpose: comparison # a light one needs no baseline
        triage_judge: false

    - name: Start what runs already
      ansible.builtin.include_tasks: ../shared/tasks/again.yml
