---
# From a request to a verdict: guards, baseline, run, verdict, report.
- name: Triage
  hosts: wk_stack
  gather_facts: false
  tasks:
    - name: Triage the stack
      ansible.builtin.import_role:
        name: wukongim.triage.triage

    - name: Answer in check mode, which has no verdict
      ansible.builtin.import_tasks: tasks/succeeded.yml
      when: ansible_check_mode

- name: Fail without hosts
  ansible.builtin.import_playbook: plays/require_hosts.yml
