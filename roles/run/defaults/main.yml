---
run_beside: {}
run_purpose: target
# Names the boot of the hosts; role preflight tells it.
run_boot_id: "{{ wk_boot_id | default('') }}"
# Seconds to wait for the nodes before the simulator starts anyway: that they do not come up is
# evidence, and the simulator's own account of it is part of it.
run_ready_seconds: 60
