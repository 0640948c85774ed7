---
- name: Find the incident
  wukongim.triage.wk_stack:
    state: placed
    request: "{{ stack_request }}"
    hosts: "{{ ansible_play_hosts_all }}"
    address: "{{ stack_replay_address }}"
  register: stack_replay_plan
  run_once: true

- name: Create the replay directory
  ansible.builtin.script:
    cmd: "{{ stack_replay_plan.placement.program | quote }} create --dir {{ stack_replay_dir | quote }}"
    executable: "{{ stack_replay_python | quote }}"
  register: stack_replay_made
  changed_when: true

- name: Prepare the recording
  when: stack_replay_made is not skipped # check mode makes no directory
  block:
    - name: Copy the recording
      ansible.builtin.copy:
        src: "{{ stack_replay_plan.placement.archive }}"
        dest: "{{ stack_replay_dir }}/incident.tar.xz"
        mode: "0600"

    - name: Unpack the recording
      ansible.builtin.script:
        cmd: >-
          {{ stack_replay_plan.placement.program | quote }} unpack
          {{ (stack_replay_dir ~ '/incident.tar.xz') | quote }} {{ (stack_replay_dir ~ '/bundle') | quote }}
        executable: "{{ stack_replay_python | quote }}"
        creates: "{{ stack_replay_dir }}/bundle"

    - name: Reserve the ports
      ansible.builtin.command:
        argv: >-
          {{ [stack_replay_python, stack_replay_dir ~ '/wkreplay.pyz', 'serve', '--any-port',
              '--pidfile', stack_replay_dir ~ '/replay.pid',
              '--bundle', stack_replay_dir ~ '/bundle',
              '--incident', stack_request.incident]
             + stack_replay_plan.placement.hosts[inventory_hostname] }}
      register: stack_replay_held
      changed_when: true
      when: inventory_hostname in stack_replay_plan.placement.hosts

- name: Export the topology
  wukongim.triage.wk_stack:
    state: created
    request: "{{ stack_request }}"
    hosts: "{{ ansible_play_hosts_all }}"
    address: "{{ stack_replay_address }}"
    held_ports: >-
      {{ dict(stack_replay_plan.placement.hosts
              | zip(stack_replay_plan.placement.hosts
                    | map('extract', hostvars, ['stack_replay_held'])
                    | map(attribute='stdout', default='{}')
                    | map('from_json') | map(attribute='ports', default={}))) }}
    work_dir: "{{ stack_work_dir }}"
  register: stack_result
  run_once: true
