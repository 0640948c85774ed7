---
# The pair of scenario processes once more, in containers.
- name: Run a scenario on two stacks at once
  hosts: wk_stack
  gather_facts: false
  vars:
    first:
      scenario: custom
      duration: 10
      users: 20
      person_channels: 5
      profile_seconds: 0
      wukongim_checkout: "{{ wukongim_checkout }}"
      stack_build: never
      runs_dir: "{{ runs_dir }}"
      stack_project: "{{ stack_project }}"
      data_root: "{{ data_root }}"
      bundle_id: "{{ wk_first_bundle }}"
    second:
      stack_project: "{{ stack_project }}-beside"
      data_root: "{{ data_root }}-beside"
      port_offset: 500 # replays of other tests have the ports from 26000
      bundle_id: "{{ wk_second_bundle }}"
  tasks:
    - name: Do both runs
      ansible.builtin.include_role:
        name: wukongim.triage.pair
      vars:
        pair_extra_vars: ["{{ first }}", "{{ first | combine(second) }}"]
        pair_judge: false

    - name: Look at both bundles
      ansible.builtin.command:
        argv: ["{{ ansible_playbook_python }}", "{{ wk_check_bundle }}", "{{ runs_dir }}/{{ item }}"]
      loop: ["{{ wk_first_bundle }}", "{{ wk_second_bundle }}"]
      changed_when: false

    - name: Look for containers
      ansible.builtin.command:
        argv: [docker, ps, -aq, --filter, "name=^{{ stack_project }}-"]
      register: left
      changed_when: false
      failed_when: left.rc != 0 or left.stdout != ''
