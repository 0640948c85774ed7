---
# Adds the finding of a case to the checkout's list of findings, unless it is already there.
# Usage: -e case=<id>. Add --check --diff for a preview.
- name: Record
  hosts: localhost
  connection: local
  gather_facts: false
  vars:
    ansible_python_interpreter: "{{ ansible_playbook_python }}"
  tasks:
    - name: Require a case
      ansible.builtin.assert:
        that:
          - case is defined and case | length > 0
        fail_msg: "No case was given. Add -e case=<id>. To see the ids, run: wktriage case list"
        quiet: true

    - name: Write the finding
      wukongim.triage.wk_experiment_record:
        case: "{{ case }}"
        checkout: "{{ wukongim_checkout | default('') }}"
        cases_dir: "{{ cases_dir | default('') }}"

    - name: Publish the result
      ansible.builtin.import_tasks: tasks/succeeded.yml
