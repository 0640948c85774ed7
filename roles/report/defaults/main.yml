---
report_out: ""
report_runs_dir: "{{ runs_dir | default('') }}"
report_checkout: "{{ wukongim_checkout | default(preflight_checked.checkout) | default('') }}"
report_fail_on: never
report_publish: false
report_summary_template: ""
