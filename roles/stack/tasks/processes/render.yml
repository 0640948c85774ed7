---
# A copy stays on the controller, for fingerprint and bundle.
- name: Render the configuration of the nodes and the simulator's preset
  wukongim.triage.wk_stack:
    state: recorded
    request: "{{ stack_request }}"
    work_dir: "{{ stack_work_dir }}"
    process: "{{ stack_node.name }}"
    config: "{{ lookup('ansible.builtin.template', stack_node_source if stack_node.id else stack_preset_source) }}"
  loop: "{{ (stack_plan.nodes + [stack_plan.sim]) | selectattr('host', 'eq', inventory_hostname) }}"
  loop_control:
    loop_var: stack_node
    label: "{{ stack_node.name }}"
  register: stack_rendered
