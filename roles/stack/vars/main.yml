---
# From plan.yml, which every state that needs them runs first.
stack_plan: "{{ stack_placed.placement }}"
stack_nodes_here: "{{ stack_plan.nodes | selectattr('host', 'eq', inventory_hostname) }}"

# From inspect.yml: the report of each host, and the archives that are not cached yet.
stack_answers: "{{ ansible_play_hosts_all | map('extract', hostvars) | map(attribute='stack_inspected', default={}) }}"
stack_inspections: "{{ dict(ansible_play_hosts_all | zip(stack_answers | map(attribute='report', default={}))) }}"
stack_downloads: "{{ stack_answers | map(attribute='download', default={}) | select | unique }}"

stack_data:
  root: "{{ stack_request.data_root }}"
  mode: "{{ stack_request.mode }}"
  nodes: "{{ stack_nodes_here | map(attribute='data_dir') | map('basename') }}"
  project: "{{ stack_request.project }}"
stack_directory: "{{ stack_request.host_dir }}/.{{ stack_request.driver }}/{{ stack_request.project }}"
stack_node_source: "{{ stack_node_template or 'processes/node.toml.j2' }}"
stack_preset_source: "{{ stack_preset_template or stack_request.driver ~ '/dev-sim.yaml.j2' }}"
stack_own_templates: "{{ [stack_override_template, stack_preset_template] | select }}"
stack_sources:
  node: "{{ stack_node_template or 'roles/stack/templates/' ~ stack_node_source }}"
  sim: "{{ stack_preset_template or 'roles/stack/templates/' ~ stack_preset_source }}"
