---
argument_specs:
  main:
    short_description: Require a healthy smoke-default run before any other scenario
    description:
      - >-
        A baseline is a healthy C(smoke-default) run with the same image, node configuration, hosts and driver. It
        must be at most 24 hours old, and the hosts must not have rebooted since. If there is no baseline, this role
        runs one, and repeats it once if it narrowly misses its criteria. You cannot skip the baseline.
      - >-
        The role sets C(baseline_found). If C(baseline_found.refused) is true, the requested run must not start, and
        C(baseline_found.msg) gives the reason.
    options:
      baseline_request:
        type: dict
        required: true
        description: The validated request that needs a baseline.
      baseline_boot_id:
        type: str
        default: "{{ wk_boot_id | default('') }}"
        description: The boot id of the hosts, which role preflight sets. A reboot invalidates the baseline.
