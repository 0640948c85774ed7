---
# For halt.yml. Recordings and attached clusters have no data root, and are not ours to stop.
run_ending: "{{ run_requests | rejectattr('keep_stack') }}"
run_topology_files: >-
  {{ run_ending | map(attribute='runs_dir') | zip(run_ending | map(attribute='bundle_id'))
     | map('join', '/.work/') | product(['topology.json']) | map('path_join') }}
run_stacks: "{{ query('ansible.builtin.file', *run_topology_files) | map('from_json') | selectattr('data_root') }}"
run_members_here: >-
  {{ (run_stacks | map(attribute='sim') + run_stacks | map(attribute='nodes') | flatten)
     | selectattr('host', 'eq', inventory_hostname) }}
