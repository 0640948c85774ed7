---
# Run after run, until the program has its answer: this file includes itself.
- name: Find the run that is due
  wukongim.triage.wk_experiment:
    program: "{{ experiment_program }}"
    last: "{{ experiment_step | default({}) }}"
  register: experiment_step
  run_once: true

- name: Do that run
  ansible.builtin.include_role:
    name: wukongim.triage.triage
    rolespec_validate: false
  vars:
    triage_extra_vars: "{{ experiment_step.run }}"
    triage_purpose: "{{ experiment_step.purpose | default('target') }}"
    triage_fail_on: never
  when: experiment_step.run | length > 0

- name: Stop an experiment without a healthy baseline
  ansible.builtin.fail:
    msg: "{{ baseline_found.msg }}. The same command continues once it is healthy."
  when:
    - experiment_step.purpose | default('') == 'experiment'
    - wk_request.scenario != 'smoke-default'
    - baseline_found.refused

- name: Go on with the next one
  ansible.builtin.include_tasks: next_run.yml
  when: experiment_step.run | length > 0
