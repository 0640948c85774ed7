---
# Trial after trial, until next_trial.yml ends the play. Ansible has no while loop, so this file includes
# itself. That works about 240 times, which is why each time is good for many trials.
- name: Do the next trials
  ansible.builtin.include_tasks: next_trial.yml
  loop: "{{ range(search_turns | default(50) | int) | list }}"
  loop_control:
    loop_var: search_turn

- name: Go on with more trials
  ansible.builtin.include_tasks: trials.yml
