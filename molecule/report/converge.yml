---
- name: Judge and report a recorded incident
  hosts: wk_stack
  gather_facts: false
  tasks:
    - name: Judge and report
      ansible.builtin.include_role:
        name: wukongim.triage.report
      vars:
        report_bundle: "{{ runs_dir }}/p01"

    - name: Later tasks have the verdict
      ansible.builtin.assert:
        that: ansible_check_mode or report_verdict.nodes == ['wk-node2']
        fail_msg: "Got {{ report_verdict.nodes | default('nothing') }}"
        quiet: true
