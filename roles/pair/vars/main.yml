---
# The topology.json of both stacks, available after role stack has created them.
pair_stacks: "{{ query('ansible.builtin.file', *pair_topology_files) | map('from_json') }}"
pair_topology_files: >-
  {{ pair_opened.results | map(attribute='paths.work') | product(['topology.json']) | map('path_join') }}
pair_nodes_here: >-
  {{ pair_stacks | map(attribute='nodes') | map('selectattr', 'host', 'eq', inventory_hostname) | map('list') }}
