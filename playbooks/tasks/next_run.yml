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
    triage_beside: "{{ experiment_step.beside | default({}) }}"
    triage_purpose: "{{ experiment_step.purpose | default('target') }}"
    triage_fail_on: never

- name: Stop an experiment without a healthy baseline
  ansible.builtin.fail:
    msg: "{{ experiment_refusals[0] }}. The same command continues once it is healthy."
  vars:
    experiment_refusals: "{{ triage_runs | map(attribute='refused') | select }}"
  when:
    - experiment_step.purpose | default('') in ['experiment', 'comparison']
    - experiment_refusals | length > 0
