---
# Verifies a fix with its regression test, a comparison with the base, smoke-default and sampled-correctness. Run it
# again to continue after an interruption.
# Usage: -e case=<id> -e fix_ref=<ref> -e stack_build_command='…' -e wukongim_checkout=<repository>
- name: Verify a fix
  hosts: wk_stack
  gather_facts: false
  vars:
    search_name: verify-fix
  tasks:
    - name: Run the trials
      ansible.builtin.include_tasks: tasks/trials.yml

- name: Fail if the inventory has no hosts
  ansible.builtin.import_playbook: plays/require_hosts.yml
