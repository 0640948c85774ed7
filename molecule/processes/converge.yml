---
# Two runs at once as processes, with stand-ins for the binaries. The first stack is kept for verify.yml.
- name: Run a scenario on two stacks at once
  hosts: wk_stack
  gather_facts: false
  vars:
    stack_node_template: own.toml.j2
    first:
      scenario: custom
      duration: 10 # seconds, so that a machine that hangs for two of them does not spoil the window
      users: 20
      person_channels: 5
      profile_seconds: 0
      node_env: {WK_LOG_LEVEL: debug}
      wukongim_binary: "{{ wukongim_binary }}"
      wkbench_binary: "{{ wkbench_binary }}"
      runs_dir: "{{ runs_dir }}"
      stack_project: "{{ stack_project }}"
      data_root: "{{ data_root }}"
      bundle_id: "{{ wk_first_bundle }}"
      keep_stack: true
    second:
      stack_project: "{{ stack_project }}-beside"
      data_root: "{{ data_root }}-beside"
      port_offset: 100
      bundle_id: "{{ wk_second_bundle }}"
      keep_stack: false
  tasks:
    - name: Do both runs
      ansible.builtin.include_role:
        name: wukongim.triage.pair
      vars:
        pair_extra_vars: ["{{ first | combine(second) }}", "{{ first }}"]
        pair_judge: false

    - name: Start what runs already
      ansible.builtin.include_tasks: ../shared/tasks/again.yml
