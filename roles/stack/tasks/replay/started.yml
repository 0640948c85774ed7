---
- name: Plan the stack
  ansible.builtin.import_tasks: ../plan.yml

- name: Set the time at which all hosts begin
  ansible.builtin.set_fact:
    stack_replay_began: "{{ now().timestamp() }}"
  run_once: true

- name: Start the replay servers
  ansible.builtin.script:
    cmd: >-
      {{ stack_plan.program | quote }} begin --pidfile {{ (stack_replay_dir ~ '/replay.pid') | quote }}
      --start-at {{ stack_replay_began }}
    executable: "{{ stack_replay_python | quote }}"
    creates: "{{ stack_replay_dir }}/replay.begin"
  register: stack_result
  when: inventory_hostname in stack_plan.hosts
