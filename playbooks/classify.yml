---
# Classifies an existing bundle: -e bundle=<id or path>. The default is the latest run.
# For a bundle from someone else, use "wktriage classify", because Ansible evaluates templates in -e values.
# For a bundle outside runs_dir, add -e out=<directory>.
- name: Classify
  hosts: localhost
  connection: local
  gather_facts: false
  vars:
    ansible_python_interpreter: "{{ ansible_playbook_python }}"
  tasks:
    - name: Classify the bundle and write the reports
      ansible.builtin.include_role:
        name: wukongim.triage.report
      vars:
        report_bundle: "{{ bundle | default('latest') }}"
        report_out: "{{ out | default('') }}"
        report_publish: true
