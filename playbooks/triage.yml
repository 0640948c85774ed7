---
# From a request to a verdict: guards, baseline, run, verdict, report.
- name: Triage
  hosts: wk_stack
  gather_facts: false
  tasks:
    - name: Triage the stack
      ansible.builtin.import_role:
        name: wukongim.triage.triage
