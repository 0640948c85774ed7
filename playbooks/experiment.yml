---
# Tests one change with interleaved runs. Run it again to continue after an interruption.
# Usage: -e control=runs/<id> -e variable=concurrency -e value=512
# -e expect='achieved_rate_ratio >= 0.95' -e min_effect=10%
# Alternatives: -e control=runs/<id> -e proposal=1, or -e extend=<case>
- name: Experiment
  hosts: wk_stack
  gather_facts: false
  vars:
    search_name: experiment
  tasks:
    - name: Run the trials
      ansible.builtin.include_tasks: tasks/trials.yml

- name: Fail if the inventory has no hosts
  ansible.builtin.import_playbook: plays/require_hosts.yml
