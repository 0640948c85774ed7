---
argument_specs:
  main:
    short_description: Run two scenarios in parallel and classify both
    description:
      - >-
        This role works like role C(triage), but uses two stacks on the same hosts. Both simulators start together, so
        background load affects both measurements equally.
      - The role starts both clusters, so it does not work with a replay or an attached cluster.
      - The role fails if a baseline is not healthy. An unhealthy verdict of either run does not fail it.
    options:
      pair_extra_vars:
        type: list
        elements: dict
        required: true
        description: >-
          The extra vars of each run, with the same names as for C(-e). The second run needs its own C(stack_project),
          C(data_root) and C(port_offset).
      pair_purpose: &purpose
        type: str
        default: comparison
        description: The purpose to record in the bundles, such as C(comparison) or C(experiment).
      pair_judge:
        type: bool
        default: true
        description: Whether to classify the bundles and write their reports.
  run:
    short_description: Run two requests that are already validated and locked
    options:
      pair_requests:
        type: list
        elements: dict
        required: true
        description: The validated requests.
      pair_purpose: *purpose
