---
run_purpose: target
# Names the boot of the hosts; role preflight tells it.
run_boot_id: "{{ wk_boot_id | default('') }}"
