---
# Creates the stack again on existing data. The caller checks that a clean run removes `old_data`.
- name: Name a file in the data of a node
  ansible.builtin.set_fact:
    old_data: "{{ (lookup('ansible.builtin.file', topology_file) | from_json).nodes[0].data_dir }}/old"
  vars:
    topology_file: "{{ runs_dir }}/.work/trial/topology.json"

- name: Leave data as an earlier run does
  ansible.builtin.copy:
    content: messages
    dest: "{{ old_data }}"
    mode: "0600"

- name: Create the stack on accumulated data
  ansible.builtin.include_role:
    name: wukongim.triage.stack
  vars:
    stack_state: created
    stack_request: "{{ wk_request | combine({'mode': 'accumulated'}) }}"
    stack_work_dir: "{{ runs_dir }}/.work/trial"

- name: The data is kept, and the stack says so
  ansible.builtin.assert:
    that:
      - old_data is exists
      - stack_result.stack.mode_measured == 'accumulated'
    fail_msg: "{{ old_data }}; {{ stack_result }}"
    quiet: true
