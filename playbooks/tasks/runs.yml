---
# Run after run, until next_run.yml ends the play. Ansible has no while loop, so this file includes
# itself. That works about 240 times, which is why each time is good for many runs.
- name: Do the next runs
  ansible.builtin.include_tasks: next_run.yml
  loop: "{{ range(50) | list }}"
  loop_control:
    loop_var: experiment_turn

- name: Go on with more runs
  ansible.builtin.include_tasks: runs.yml
