---
argument_specs:
  main:
    short_description: Run one scenario on one stack and give a bundle
    description:
      - Triage, baseline, experiments and the fault lab all run through this role. The bundle is
        there whatever happens after the stack was created, and says what is missing.
    options:
      run_request: &request
        type: dict
        required: true
        description: The checked request, with the id of the bundle.
      run_purpose:
        type: str
        default: target
        description: What the run is for (target, baseline, lab, ...).
      run_boot_id:
        type: str
        default: "{{ wk_boot_id | default('') }}"
        description: Names the boot of the hosts.
  failed:
    short_description: Only note why an open run failed, in a rescue
    options:
      run_request: *request
  halt:
    short_description: Only let the load and the nodes of runs shut down, once their collectors are done
    options:
      run_requests:
        type: list
        elements: dict
        required: true
        description: The checked requests.
  stop:
    short_description: Only fetch the evidence of an open run and take down its stack
    options:
      run_request: *request
  pack:
    short_description: Only make the bundle of a stopped run
    options:
      run_request: *request
