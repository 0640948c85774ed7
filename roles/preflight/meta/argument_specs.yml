---
argument_specs:
  main:
    short_description: Check the request and the hosts before anything starts
    description:
      - Validates the extra vars, takes the stack's lock, finishes interrupted earlier runs, and
        looks at the hosts. All that is wrong there is said at once, and what to do.
      - Sets C(wk_request), the checked request that everything later reads.
      - How the stack runs is the inventory's C(stack_driver), and whether data directories may be
        emptied its C(wk_benchmark_host).
    options: &options
      preflight_needs_stack:
        type: bool
        default: true
        description: Whether a stack will be brought up.
      preflight_purpose:
        type: str
        default: target
        description: What the run is for (target, experiment, comparison, lab).
      preflight_extra_vars:
        type: dict
        default: {}
        description: What to run instead of what was typed.
      preflight_once:
        type: bool
        default: false
        description: Whether the hosts of a stack are only checked once in a play, as long as it keeps its lock.
  claim:
    short_description: Check what was asked, take the lock, finish interrupted runs
    options: *options
  check:
    short_description: Check whether a run can start, and change nothing
    options: *options
  request:
    short_description: Check what was asked
    options:
      <<: *options
      preflight_only_check:
        type: bool
        default: false
        description: Whether nothing will run; binaries of plain processes need not be named then.
