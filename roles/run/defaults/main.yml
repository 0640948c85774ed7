---
run_purpose: target
# The boot id of the hosts, which role preflight sets. A reboot invalidates the baseline.
run_boot_id: "{{ wk_boot_id | default('') }}"
