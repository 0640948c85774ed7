---
# Does a fix fix it? -e case=<id> -e fix_ref=<ref> -e stack_build_command='…'
# -e wukongim_checkout=<repository>. Its test, the target before and after, smoke-default and
# sampled-correctness on the fixed build. If it is interrupted, the same command continues.
- name: Verify a fix
  hosts: wk_stack
  gather_facts: false
  vars:
    search_name: verify-fix
  tasks:
    - name: Do the trials that are due
      ansible.builtin.include_tasks: tasks/trials.yml

- name: Fail without hosts
  ansible.builtin.import_playbook: plays/require_hosts.yml
