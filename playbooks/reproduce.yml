---
# Does the run of a bundle again on this inventory, and says what is the same:
# -e bundle=<directory or archive>. Of somebody else's bundle use "wktriage runs reproduce".
- name: Reproduce
  hosts: wk_stack
  gather_facts: false
  tasks:
    - name: Read the request from the bundle
      wukongim.triage.wk_reproduce:
      register: reproduction
      run_once: true

    - name: Do that run
      ansible.builtin.include_role:
        name: wukongim.triage.triage
      vars:
        triage_extra_vars: "{{ reproduction.run }}"
        triage_fail_on: never

    - name: Compare both runs
      wukongim.triage.wk_reproduce:
        last: "{{ reproduction }}"
      run_once: true

- name: Fail without hosts
  ansible.builtin.import_playbook: plays/require_hosts.yml
