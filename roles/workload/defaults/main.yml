---
# Seconds to wait for the nodes. After that, the simulator starts anyway, because its errors are useful evidence.
workload_ready_seconds: 60
workload_work_dir: "{{ workload_request.runs_dir }}/.work/{{ workload_request.bundle_id }}"
