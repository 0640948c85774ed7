---
# One pair of runs as regress does them, with the same binaries on both sides. See overhead.py.
- name: Pair
  hosts: wk_stack
  gather_facts: false
  vars:
    first:
      scenario: custom
      users: 20
      person_channels: 10
      group_channels: 0
      rate: 2/s
      duration: 20
      profile: during
      profile_seconds: 21
      wukongim_binary: "{{ wukongim_binary }}"
      wkbench_binary: "{{ wkbench_binary }}"
      data_root: "{{ playbook_dir | dirname | dirname }}/.data"
    second:
      stack_project: wktriage-beside
      data_root: "{{ first.data_root }}-beside"
      port_offset: 1000
  tasks:
    - name: Do both runs
      ansible.builtin.include_role:
        name: wukongim.triage.pair
      vars:
        pair_extra_vars: ["{{ first }}", "{{ first | combine(second) }}"]
