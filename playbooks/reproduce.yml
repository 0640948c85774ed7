---
# Repeats the run of a bundle on this inventory and compares the results: -e bundle=<directory or archive>.
# For a bundle from someone else, use "wktriage runs reproduce".
- name: Reproduce
  hosts: wk_stack
  gather_facts: false
  tasks:
    - name: Read the request from the bundle
      wukongim.triage.wk_reproduce:
      register: reproduction
      run_once: true

    - name: Run the scenario
      ansible.builtin.include_role:
        name: wukongim.triage.triage
      vars:
        triage_extra_vars: "{{ reproduction.run }}"
        triage_fail_on: never

    - name: Compare both runs
      wukongim.triage.wk_reproduce:
        last: "{{ reproduction }}"
      run_once: true

- name: Fail if the inventory has no hosts
  ansible.builtin.import_playbook: plays/require_hosts.yml
