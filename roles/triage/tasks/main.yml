---
- name: Check the request and the hosts
  ansible.builtin.import_role:
    name: wukongim.triage.preflight
  vars:
    preflight_extra_vars: "{{ triage_extra_vars }}"
    preflight_purpose: "{{ triage_purpose }}"

- name: Require a healthy baseline
  ansible.builtin.include_role:
    name: wukongim.triage.baseline
  vars:
    baseline_request: "{{ wk_request }}"
  when: preflight_checked.needs_baseline

- name: Run the scenario
  ansible.builtin.include_role:
    name: wukongim.triage.run
  vars:
    run_request: "{{ wk_request }}"
    run_purpose: "{{ triage_purpose }}"
  when: not (preflight_checked.needs_baseline and baseline_found.refused)

- name: Classify the bundle and write the reports
  ansible.builtin.include_role:
    name: wukongim.triage.report
  vars:
    report_bundle: "{{ wk_request.runs_dir }}/{{ wk_request.bundle_id }}"
    report_fail_on: "{{ triage_fail_on | default(wk_request.fail_on) }}"
    # A search publishes its own result instead of the verdicts of its runs.
    report_publish: "{{ triage_extra_vars is falsy }}"
  when: triage_judge
