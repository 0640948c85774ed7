---
- name: Set the time at which all hosts begin
  ansible.builtin.set_fact:
    stack_replay_began: "{{ now().timestamp() }}"
  run_once: true

- name: Let the stand-ins serve
  ansible.builtin.command:
    argv:
      - "{{ stack_replay_python }}"
      - "{{ stack_replay_dir }}/wkreplay.pyz"
      - begin
      - --pidfile
      - "{{ stack_replay_dir }}/replay.pid"
      - --start-at
      - "{{ stack_replay_began }}"
    creates: "{{ stack_replay_dir }}/replay.begin"
    # Only hosts that serve a part of the recording have it.
    removes: "{{ stack_replay_dir }}/replay.pid"
  register: stack_result
