---
# All nodes of a host start in one call, because a node gives up after waiting 30 s for its peers.
- name: Start the nodes
  wukongim.triage.wk_members:
    state: started
    members: >-
      {{ [] if stack_only_planned else
         (lookup('ansible.builtin.file', stack_topology_file) | from_json).nodes
         | selectattr('host', 'eq', inventory_hostname) }}
  vars:
    stack_topology_file: >-
      {{ stack_work_dir or stack_request.runs_dir ~ '/.work/' ~ stack_request.bundle_id }}/topology.json
    # Check mode creates no stack.
    stack_only_planned: "{{ ansible_check_mode and stack_topology_file is not exists }}"
  register: stack_result
  changed_when: stack_only_planned or stack_result is changed
