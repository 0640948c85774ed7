---
- name: Generate the workers' control token
  ansible.builtin.set_fact:
    workload_token: "{{ lookup('ansible.builtin.password', '/dev/null', length=40, chars=['hexdigits']) }}"
  run_once: true
  no_log: true

- name: Start the workers and their coordinators
  wukongim.triage.wk_wkbench:
    directory: "{{ workload_request.host_dir }}/.{{ workload_request.driver }}/{{ workload_request.project }}"
    handles: "{{ workload_here | map(attribute='handle') }}"
    generator: "{{ workload_topology.load_generator }}"
    load: >-
      {{ lookup('ansible.builtin.template', 'wkbench.yml.j2') | from_yaml
         if inventory_hostname == workload_topology.sim.host else {} }}
    control_token: "{{ workload_token }}"
    api_token: "{{ workload_preset.target.bench_api_token | default('') }}"
    delay: "{{ workload_request.idle_seconds and workload_request.idle_seconds + 1 }}"
  register: workload_result
  when: workload_here | length > 0
