---
- name: Find the run that is due
  wukongim.triage.wk_experiment:
    program: "{{ experiment_program }}"
    last: "{{ experiment_step | default({}) }}"
  register: experiment_step
  run_once: true

- name: End when the program has its answer
  ansible.builtin.meta: end_play
  when: experiment_step.run | length == 0

- name: Do that run
  ansible.builtin.include_role:
    name: wukongim.triage.triage
  vars:
    triage_extra_vars: "{{ experiment_step.run }}"
    triage_purpose: "{{ experiment_step.purpose | default('target') }}"
    triage_fail_on: never
  when: experiment_step.beside | default({}) is falsy

- name: Do two runs side by side
  ansible.builtin.include_role:
    name: wukongim.triage.pair
  vars:
    pair_extra_vars: ["{{ experiment_step.run }}", "{{ experiment_step.beside }}"]
    pair_purpose: "{{ experiment_step.purpose }}"
  when: experiment_step.beside | default({}) is truthy

- name: Stop an experiment without a healthy baseline
  ansible.builtin.fail:
    msg: "{{ baseline_found.msg }}. The same command continues once it is healthy."
  when:
    - experiment_step.purpose | default('') in ['experiment', 'comparison']
    - preflight_checked.needs_baseline and baseline_found.refused
