---
# The boot id of the hosts, which role preflight sets. A reboot invalidates the baseline.
baseline_boot_id: "{{ wk_boot_id | default('') }}"
