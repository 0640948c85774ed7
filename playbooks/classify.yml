---
# Judges your own bundles that are there already: -e bundle=<id or path>; by default the latest.
# For one of someone else use "wktriage classify": Ansible templates what stands after -e.
# A bundle that lies anywhere but under runs_dir is not written into: add -e out=<directory>.
- name: Classify
  hosts: localhost
  connection: local
  gather_facts: false
  vars:
    ansible_python_interpreter: "{{ ansible_playbook_python }}"
  tasks:
    - name: Judge the bundle and write the reports
      ansible.builtin.include_role:
        name: wukongim.triage.report
      vars:
        report_bundle: "{{ bundle | default('latest') }}"
        report_out: "{{ out | default('') }}"
        report_publish: true
