---
# A pair of which one side fails. tests/e2e/test_searches.py has pairs that work.
- name: Run two stacks, of which one has no working simulator
  hosts: wk_stack
  gather_facts: false
  vars:
    workload_ready_seconds: 0
    first:
      scenario: smoke-default
      runs_dir: "{{ runs_dir }}"
      data_root: "{{ data_root }}"
      stack_project: "{{ stack_project }}"
      port_offset: 9000
      wukongim_binary: "{{ playbook_dir }}/files/idle"
      wkbench_binary: "{{ playbook_dir }}/files/idle"
      bundle_id: "{{ wk_first_bundle }}"
    second:
      data_root: "{{ data_root }}-beside"
      stack_project: "{{ stack_project }}-beside"
      port_offset: 9100
      wkbench_binary: "{{ playbook_dir }}/files/broken"
      bundle_id: "{{ wk_second_bundle }}"
  tasks:
    - name: Do both runs, which fails
      block:
        - name: Do both runs
          ansible.builtin.include_role:
            name: wukongim.triage.pair
          vars:
            pair_extra_vars: ["{{ first }}", "{{ first | combine(second) }}"]
      rescue:
        - name: Note what was said
          ansible.builtin.set_fact:
            failed_with: "{{ ansible_failed_result | string }}"

    # At once: the role did this itself, and left nothing to the guards of the runs.
    - name: Both have a bundle, and nothing runs
      ansible.builtin.assert:
        that:
          - "'Exec format error' in failed_with | default('')"
          - (runs_dir ~ '/' ~ wk_first_bundle ~ '/manifest.json') is exists
          - (runs_dir ~ '/' ~ wk_second_bundle ~ '/manifest.json') is exists
          - query('ansible.builtin.fileglob', runs_dir ~ '/.pending/*.json') == []
          - (runs_dir ~ '/.processes/' ~ stack_project) is not exists
          - (runs_dir ~ '/.processes/' ~ stack_project ~ '-beside') is not exists
        fail_msg: "{{ failed_with | default('no failure') }}; {{ lookup('ansible.builtin.pipe', 'ls -A ' ~ runs_dir) }}"
        quiet: true
