---
# A pair of which one side fails, and then one that works on the same two stacks.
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
      wukongim_binary: "{{ playbook_dir }}/files/idle"
      wkbench_binary: "{{ playbook_dir }}/files/idle"
      bundle_id: "{{ wk_first_bundle }}"
    second:
      data_root: "{{ data_root }}-beside"
      stack_project: "{{ stack_project }}-beside"
      port_offset: 100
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

- name: Run two stacks that work
  hosts: wk_stack
  gather_facts: false
  vars:
    first:
      scenario: custom
      duration: 10 # seconds, so that a machine that hangs for two of them does not spoil the window
      users: 20
      person_channels: 5
      profile_seconds: 0
      runs_dir: "{{ runs_dir }}"
      data_root: "{{ data_root }}"
      stack_project: "{{ stack_project }}"
      wukongim_binary: "{{ wukongim_binary }}"
      wkbench_binary: "{{ wkbench_binary }}"
      bundle_id: 20260101T000000Z-custom-0003
    second:
      data_root: "{{ data_root }}-beside"
      stack_project: "{{ stack_project }}-beside"
      port_offset: 100
      bundle_id: 20260101T000000Z-custom-0004
  tasks:
    - name: Do both runs
      ansible.builtin.include_role:
        name: wukongim.triage.pair
      vars:
        pair_extra_vars: ["{{ first }}", "{{ first | combine(second) }}"]
        pair_judge: false

    - name: Both were measured at the same time, and nothing runs
      ansible.builtin.assert:
        that:
          - manifests | map(attribute='complete') == [true, true]
          - windows | map(attribute='valid') == [true, true]
          - windows | map(attribute='start') | max < windows | map(attribute='end') | min
          - query('ansible.builtin.fileglob', runs_dir ~ '/.pending/*.json') == []
          - (runs_dir ~ '/.processes/' ~ first.stack_project) is not exists
          - (runs_dir ~ '/.processes/' ~ second.stack_project) is not exists
        fail_msg: "Got {{ windows }}; {{ manifests | map(attribute='collectors') }}"
        quiet: true
      vars:
        one: "{{ runs_dir }}/{{ first.bundle_id }}/"
        other: "{{ runs_dir }}/{{ second.bundle_id }}/"
        windows: "{{ query('file', one ~ 'window.json', other ~ 'window.json') | map('from_json') }}"
        manifests: "{{ query('file', one ~ 'manifest.json', other ~ 'manifest.json') | map('from_json') }}"
