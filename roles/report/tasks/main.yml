---
- name: Classify the bundle
  # A run in check mode leaves no bundle.
  when: not ansible_check_mode or report_bundle is not abs or report_bundle is exists
  run_once: true
  block:
    # One task writes the verdict, the summary and the HTML report, so the bundle is read only once.
    - name: Classify the bundle and write the reports
      wukongim.triage.wk_report:
        bundle: "{{ report_bundle }}"
        summary: >-
          {{ report_bundle | wukongim.triage.classify(report_runs_dir) | wukongim.triage.summary(
               report_summary_template, run=report_bundle, runs_dir=report_runs_dir, link_cases=not report_out,
               checkout=report_checkout) }}
        out: "{{ report_out }}"
        runs_dir: "{{ report_runs_dir }}"
        checkout: "{{ report_checkout }}"
        fail_on: "{{ report_fail_on }}"
      register: report_result
  always:
    - name: Keep the verdict for later tasks
      ansible.builtin.set_fact:
        report_verdict: "{{ lookup('ansible.builtin.file', report_result.verdict_file) | from_json }}"
      when: report_result.verdict_file is defined and not ansible_check_mode

    - name: Publish the verdict
      ansible.builtin.set_stats:
        data:
          wktriage_exit_code: "{{ report_result.exit_code }}"
          wktriage_answer: "{{ report_result.answer }}"
        aggregate: false
      when: report_publish and report_result.answer is defined
