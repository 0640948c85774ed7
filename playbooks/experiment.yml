---
# One hypothesis, one variable, interleaved repeats, an outcome that can be "refuted":
# -e control=runs/<id> -e variable=concurrency -e value=512
# -e expect='achieved_rate_ratio >= 0.95' -e min_effect=10%
# or -e control=runs/<id> -e proposal=1, or -e extend=<case>. If it is interrupted, the same command continues.
- name: Experiment
  hosts: wk_stack
  gather_facts: false
  vars:
    search_name: experiment
  tasks:
    - name: Do the trials that are due
      ansible.builtin.include_tasks: tasks/trials.yml

- name: Fail without hosts
  ansible.builtin.import_playbook: plays/require_hosts.yml
