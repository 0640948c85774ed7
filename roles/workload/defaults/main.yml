---
# Seconds to wait for the nodes before the simulator starts anyway: that they do not come up is
# evidence, and the simulator's own account of it is part of it.
workload_ready_seconds: 60
workload_work_dir: "{{ workload_request.runs_dir }}/.work/{{ workload_request.bundle_id }}"
