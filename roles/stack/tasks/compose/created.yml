---
- name: Plan the stack
  ansible.builtin.import_tasks: ../plan.yml

- name: Replace an earlier stack with an empty directory
  wukongim.triage.wk_compose:
    state: empty
    project: "{{ stack_request.project }}"
    directory: "{{ stack_directory }}"

- name: Provide the image
  ansible.builtin.import_tasks: image.yml

- name: Copy the checkout's compose file and node configuration to a remote host
  ansible.builtin.copy:
    src: "{{ stack_copy.src }}"
    dest: "{{ stack_copy.dest }}"
    mode: "0644" # for the container's user; the directory is private
  loop: "{{ stack_plan.copies }}"
  loop_control:
    loop_var: stack_copy
    label: "{{ stack_copy.dest }}"
  diff: false # they contain passwords

- name: Write the Compose override
  ansible.builtin.template:
    src: "{{ stack_override_template or 'compose/override.yml.j2' }}"
    dest: "{{ stack_directory }}/override.yml"
    mode: "0600"

- name: Create the simulator's directory
  ansible.builtin.file:
    path: "{{ stack_plan.sim.directory }}"
    state: directory
    mode: "0755"

- name: Create the directories for the nodes' counters
  ansible.builtin.file:
    path: "{{ stack_counts_dir }}"
    state: directory
    mode: "0777" # for the container's user; the stack's directory is private
  loop: "{{ stack_plan.nodes | map(attribute='counts_dir') | select }}"
  loop_control:
    loop_var: stack_counts_dir

- name: Write the simulator's preset
  ansible.builtin.template:
    src: "{{ stack_preset_source }}"
    dest: "{{ stack_plan.sim.directory }}/dev-sim.yaml"
    mode: "0644" # for the container's user; the stack's directory is private
  diff: "{{ ansible_diff_mode and not stack_plan.sim.has_secrets }}"

- name: Keep the preset for the bundle
  wukongim.triage.wk_stack:
    state: recorded
    request: "{{ stack_request }}"
    work_dir: "{{ stack_work_dir }}"
    process: "{{ stack_plan.sim.name }}"
    config: "{{ lookup('ansible.builtin.template', stack_preset_source) }}"

- name: Prepare the data directories and create the containers
  wukongim.triage.wk_compose:
    state: created
    project: "{{ stack_request.project }}"
    files: ["{{ stack_plan.compose_file }}", "{{ stack_directory }}/override.yml"]
    services: "{{ stack_request.own.nodes + ['wk-sim'] }}"
    image: "{{ stack_plan.image }}"
    data: "{{ stack_data }}"
    env: "{{ stack_plan.env }}"
    query: "{{ stack_plan.query }}"
    known_programs: "{{ stack_inspected.report.known_programs }}"
  register: stack_containers

- name: Export the topology
  wukongim.triage.wk_stack:
    state: created
    request: "{{ stack_request }}"
    work_dir: "{{ stack_work_dir }}"
    hosts: "{{ ansible_play_hosts_all }}"
    templates: "{{ stack_own_templates }}"
    sources: "{{ stack_sources }}"
    reports: >-
      {{ {inventory_hostname: stack_inspected.report | combine(stack_image.report, stack_containers.report)} }}
  register: stack_result
  run_once: true
