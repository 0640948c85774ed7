---
- name: Keep the nodes' configuration for fingerprint and bundle
  wukongim.triage.wk_stack:
    state: recorded
    request: "{{ stack_request }}"
    work_dir: "{{ stack_work_dir }}"
    process: "{{ stack_node.name }}"
    config: "{{ lookup('ansible.builtin.template', stack_node_source) }}"
  loop: "{{ stack_nodes_here }}"
  loop_control:
    loop_var: stack_node
    label: "{{ stack_node.name }}"
