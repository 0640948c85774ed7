---
- name: Refuse a summary template that does not exist
  ansible.builtin.fail:
    msg: "no file {{ report_summary_template }}: set report_summary_template to the path of your template"
  run_once: true
  when:
    - report_summary_template | default('') is truthy
    - report_summary_template | expanduser is not file

- name: Prepare the run
  ansible.builtin.include_tasks: prepare.yml
  loop: "{{ [triage_extra_vars] + [triage_beside] | select | list }}"
  loop_control:
    loop_var: triage_options
    index_var: triage_position
    label: "{{ triage_position + 1 }}"
  tags: [preflight]

- name: Run the scenario
  ansible.builtin.include_role:
    name: wukongim.triage.run
  vars:
    triage_allowed: "{{ triage_runs | rejectattr('refused') | map(attribute='request') }}"
    run_request: "{{ triage_allowed[0] }}"
    run_beside: "{{ triage_allowed[1] | default({}) }}"
    run_purpose: "{{ triage_purpose }}"
  when: triage_allowed | length > 0

- name: Judge the bundle and write the reports
  ansible.builtin.include_role:
    name: wukongim.triage.report
  vars:
    report_bundle: "{{ triage_run.request.runs_dir }}/{{ triage_run.request.bundle_id }}"
    report_fail_on: "{{ triage_fail_on | default(triage_run.request.fail_on) }}"
  loop: "{{ triage_runs }}"
  loop_control:
    loop_var: triage_run
    label: "{{ triage_run.request.bundle_id }}"
  when: triage_judge
