---
# The last task of a playbook whose only answer is that it did its work.
- name: Publish the exit code
  ansible.builtin.set_stats:
    data:
      wktriage_exit_code: 0
    aggregate: false
  when: ansible_play_hosts == ansible_play_hosts_all
  run_once: true # noqa: run-once[task]
