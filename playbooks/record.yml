---
# Writes the finding of a case into the checkout's own list of them, once however often it runs:
# -e case=<id>. --check --diff shows it first.
- name: Record
  hosts: localhost
  connection: local
  gather_facts: false
  vars:
    ansible_python_interpreter: "{{ ansible_playbook_python }}"
  tasks:
    - name: Ask for a case
      ansible.builtin.assert:
        that:
          - case is defined and case | length > 0
        fail_msg: "add -e case=<id> (wktriage case list)"
        quiet: true

    - name: Write the finding
      wukongim.triage.wk_experiment_record:
        case: "{{ case }}"
        checkout: "{{ wukongim_checkout | default('') }}"
        cases_dir: "{{ cases_dir | default('') }}"

    - name: Answer
      ansible.builtin.import_tasks: tasks/succeeded.yml
