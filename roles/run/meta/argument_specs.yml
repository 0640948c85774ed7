---
argument_specs:
  main:
    short_description: Run one scenario and save its evidence as a bundle
    description:
      - >-
        Triage, baselines, experiments and the fault lab all use this role. Once the stack has been created, even a
        failed run produces a bundle, which lists the missing evidence.
    options:
      run_request: &request
        type: dict
        required: true
        description: The validated request, with the id of the bundle.
      run_purpose:
        type: str
        default: target
        description: >-
          The purpose of the run, such as C(target), C(experiment), C(comparison) or C(lab). It is recorded in the
          bundle.
      run_boot_id:
        type: str
        default: "{{ wk_boot_id | default('') }}"
        description: The boot id of the hosts, which role preflight sets. A reboot invalidates the baseline.
  failed:
    short_description: Record why a run failed, from a rescue block
    options:
      run_request: *request
  halt:
    short_description: Start shutting down the load and the nodes after the collectors have finished
    options:
      run_requests:
        type: list
        elements: dict
        required: true
        description: The validated requests.
  stop:
    short_description: Fetch the evidence of a run and remove its stack
    options:
      run_request: *request
  pack:
    short_description: Create the bundle of a stopped run
    options:
      run_request: *request
