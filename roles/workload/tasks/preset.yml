---
- name: Configure the simulator on its host
  when: inventory_hostname == workload_plan.sim.host
  vars:
    workload_source: "{{ workload_preset_template or workload_request.driver ~ '/dev-sim.yaml.j2' }}"
  block:
    - name: Write the simulator's preset
      ansible.builtin.template:
        src: "{{ workload_source }}"
        dest: "{{ workload_plan.sim.directory }}/dev-sim.yaml"
        mode: "0644" # for a container's user; the stack's directory is private
      diff: "{{ ansible_diff_mode and not workload_plan.sim.has_secrets | default(false) }}"

    - name: Keep the preset for the bundle
      wukongim.triage.wk_stack:
        state: recorded
        request: "{{ workload_request }}"
        work_dir: "{{ workload_work_dir }}"
        process: "{{ workload_plan.sim.name }}"
        config: "{{ lookup('ansible.builtin.template', workload_source) }}"
