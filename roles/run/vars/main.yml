---
# For halt.yml. Recordings and attached clusters have no data root, and are not ours to stop.
run_ending: "{{ run_requests | rejectattr('keep_stack') }}"
run_members_here: >-
  {%- set members = [] -%}
  {%- for request in run_ending -%}
  {%- set file = request.runs_dir ~ '/.work/' ~ request.bundle_id ~ '/topology.json' -%}
  {%- set stack = lookup('ansible.builtin.file', file) | from_json -%}
  {%- set _ = members.extend([stack.sim] + stack.nodes if stack.data_root is not none else []) -%}
  {%- endfor -%}
  {{ members | selectattr('host', 'eq', inventory_hostname) }}
