---
argument_specs:
  main:
    short_description: Check the request and the hosts before anything starts
    description:
      - >-
        The role validates the extra vars, locks the stack, finishes interrupted runs and checks the hosts. It reports
        all problems of the hosts together, with advice on how to fix them.
      - The role saves the validated request as C(wk_request), which the other roles use.
      - >-
        The inventory variable C(stack_driver) selects how the cluster runs. Data directories are only emptied on
        hosts that set C(wk_benchmark_host).
    options: &options
      preflight_needs_stack:
        type: bool
        default: true
        description: Whether a stack will be brought up.
      preflight_purpose:
        type: str
        default: target
        description: >-
          The purpose of the run, such as C(target), C(experiment), C(comparison) or C(lab). It is recorded in the
          bundle.
      preflight_extra_vars:
        type: dict
        default: {}
        description: Extra vars to use instead of those from the command line.
      preflight_once:
        type: bool
        default: false
        description: Whether to skip the host checks if this play has already done them and still holds the lock.
  claim:
    short_description: Validate the request, lock the stack and finish interrupted runs
    options: *options
  check:
    short_description: Check whether a run can start, and change nothing
    options: *options
  request:
    short_description: Validate the request
    options:
      <<: *options
      preflight_only_check:
        type: bool
        default: false
        description: Whether this is a check without a run. In that case, the paths of the binaries are optional.
