---
workload_ready_seconds: 60
workload_work_dir: "{{ workload_request.runs_dir }}/.work/{{ workload_request.bundle_id }}"
