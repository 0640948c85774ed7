---
# Publishes exit code 0 for playbooks that have no other result.
- name: Publish the exit code
  ansible.builtin.set_stats:
    data:
      wktriage_exit_code: 0
    aggregate: false
  when: ansible_play_hosts == ansible_play_hosts_all
  run_once: true # noqa: run-once[task]
