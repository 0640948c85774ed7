---
DOCUMENTATION:
  module: wk_request
  short_description: Check the request of a run
  author: WuKongIM triage harness authors (@WuKongIM)
  description:
    - >-
      Checks extra vars and inventory variables, and returns the request that all later steps use. Fails for the first
      invalid value, with a remedy.
    - Builds the git ref in O(extra_vars) or C(-e code=...), unless it was built before.
    - Role C(preflight) and the playbook of C(wktriage watch) call this plugin.
  options:
    extra_vars:
      description: Extra vars of the run, instead of those of the command line.
      type: dict
      default: {}
    purpose:
      description: What the run is for. With its load, this decides whether it needs a baseline.
      type: str
      default: target
    needs_stack:
      description: Whether a stack will be started. Removing one needs no checkout.
      type: bool
      default: true
    only_check:
      description: Whether to check hosts without running anything, so that binaries are optional.
      type: bool
      default: false
    attached:
      description: Whether the inventory must be for a running cluster.
      type: bool
      default: false
EXAMPLES: |
  - name: Check the request
    wukongim.triage.wk_request:
      needs_stack: true
