---
workload_beside: {}
workload_ready_seconds: 60
# Your own template, in place of those in templates/.
workload_preset_template: ""
workload_work_dir: "{{ workload_request.runs_dir }}/.work/{{ workload_request.bundle_id }}"
