---
# From plan.yml, which every state that needs them runs first: a play may alternate between stacks.
stack_plan: "{{ stack_placed.placement }}"
stack_nodes_here: "{{ stack_plan.nodes | selectattr('host', 'eq', inventory_hostname) }}"

stack_directory: "{{ stack_request.host_dir }}/.{{ stack_request.driver }}/{{ stack_request.project }}"
stack_node_source: "{{ stack_node_template or 'processes/node.toml.j2' }}"
stack_own_templates: "{{ [stack_override_template, workload_preset_template | default('')] | select }}"
