---
# Runs trials until next_trial.yml ends the play. Ansible has no while loop, so this file includes itself. The
# recursion is limited to about 240 levels, so each level runs many trials.
- name: Run the next trials
  ansible.builtin.include_tasks: next_trial.yml
  loop: "{{ range(search_turns | default(50) | int) | list }}"
  loop_control:
    loop_var: search_turn

- name: Continue with more trials
  ansible.builtin.include_tasks: trials.yml
