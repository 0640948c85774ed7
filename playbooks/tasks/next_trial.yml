---
- name: Plan the next trial
  wukongim.triage.wk_search:
    name: "{{ search_name }}"
    last: "{{ search_step | default({}) }}"
  register: search_step
  run_once: true

- name: End when the search has its answer
  ansible.builtin.meta: end_play
  when: search_step.run | length == 0

- name: Run the scenario
  ansible.builtin.include_role:
    name: wukongim.triage.triage
  vars:
    triage_extra_vars: "{{ search_step.run }}"
    triage_purpose: "{{ search_step.purpose }}"
    triage_fail_on: never
    preflight_once: true
    triage_judge: "{{ search_step.reported }}"
  when: search_step.beside is falsy

- name: Run two scenarios in parallel
  ansible.builtin.include_role:
    name: wukongim.triage.pair
  vars:
    pair_extra_vars: ["{{ search_step.run }}", "{{ search_step.beside }}"]
    pair_purpose: "{{ search_step.purpose }}"
    preflight_once: true
    pair_judge: "{{ search_step.reported }}"
  when: search_step.beside is truthy

- name: Stop a comparison without a healthy baseline
  ansible.builtin.fail:
    msg: "{{ baseline_found.msg }}. Run the same command again once the baseline is healthy."
  when:
    - search_step.purpose in ['experiment', 'comparison']
    - preflight_checked.needs_baseline and baseline_found.refused
