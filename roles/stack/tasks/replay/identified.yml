---
- name: Identify the recorded stack
  wukongim.triage.wk_stack:
    state: identified
    request: "{{ stack_request }}"
    hosts: "{{ ansible_play_hosts_all }}"
    address: "{{ stack_replay_address }}"
    work_dir: "{{ stack_work_dir }}"
  run_once: true
