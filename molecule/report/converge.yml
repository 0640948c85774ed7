---
- name: Judge and report recorded incidents
  hosts: wk_stack
  gather_facts: false
  tasks:
    - name: Judge and report
      ansible.builtin.include_role:
        name: wukongim.triage.report
      vars:
        report_bundle: "{{ runs_dir }}/{{ item }}"
        report_out: "{{ runs_dir }}/out/{{ item }}"
      loop: [p01, c02, h02, r01]
