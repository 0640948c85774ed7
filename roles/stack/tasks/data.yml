---
- name: Create the nodes' data directories, emptied or kept
  wukongim.triage.wk_data:
    data_root: "{{ stack_request.data_root }}"
    mode: "{{ stack_request.mode }}"
    nodes: "{{ stack_nodes_here | map(attribute='data_dir') | map('basename') }}"
    project: "{{ stack_request.project }}"
    image: "{{ stack_plan.image | default(omit) }}"
  register: stack_data
  when: stack_nodes_here | length > 0
