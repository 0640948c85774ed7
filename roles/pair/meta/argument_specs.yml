---
argument_specs:
  main:
    short_description: Do two runs at the same time, and judge both
    description:
      - Like role C(triage), on two stacks that share the hosts. Both simulators start together, so that
        whatever else the hosts do affects both windows alike.
      - It starts the clusters itself, so a replay or an attached cluster will not do.
      - Fails if a baseline is not healthy, and never for a verdict.
    options:
      pair_extra_vars:
        type: list
        elements: dict
        required: true
        description: >-
          What to run on each stack, by the names that C(-e) takes. The second needs its own C(stack_project),
          C(data_root) and C(port_offset).
      pair_purpose: &purpose
        type: str
        default: comparison
        description: What the runs are for (comparison, experiment). It stands in the bundles.
      pair_judge:
        type: bool
        default: true
        description: Whether the bundles are judged.
  run:
    short_description: Only do two runs that are checked and have their locks, like role run
    options:
      pair_requests:
        type: list
        elements: dict
        required: true
        description: The checked requests.
      pair_purpose: *purpose
