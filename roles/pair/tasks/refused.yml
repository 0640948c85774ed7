---
- name: Write the reports of the run that was refused
  ansible.builtin.import_role:
    name: wukongim.triage.report
  vars:
    report_bundle: "{{ wk_request.runs_dir }}/{{ wk_request.bundle_id }}"

- name: Report why neither run was started
  ansible.builtin.fail:
    msg: "{{ baseline_found.msg }}. Run the same command again once the baseline is healthy."
