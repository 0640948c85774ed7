---
argument_specs:
  main:
    short_description: Run one scenario on one stack and give a bundle
    description:
      - Triage, baseline, experiments and the fault lab all run through this role. The bundle is
        there whatever happens after the stack was created, and says what is missing.
    options:
      run_request:
        type: dict
        required: true
        description: The checked request, with the id of the bundle.
      run_beside:
        type: dict
        default: {}
        description: The request of a second run at the same time, with its own project, data root and ports.
      run_purpose:
        type: str
        default: target
        description: What the run is for (target, baseline, lab, ...).
      run_boot_id:
        type: str
        default: "{{ wk_boot_id | default('') }}"
        description: Names the boot of the hosts.
      run_ready_seconds:
        type: int
        default: 60
        description: Seconds to wait for the nodes before the simulator starts anyway.
