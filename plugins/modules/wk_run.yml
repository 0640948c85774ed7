---
DOCUMENTATION:
  module: wk_run
  short_description: Record the state of a run, and create its bundle
  author: WuKongIM triage harness authors (@WuKongIM)
  description:
    - If this controller dies while a run is open, the next command finishes its bundle.
    - Roles C(preflight) and C(run) call it.
  options:
    request:
      description: The validated request, which role C(preflight) saves as C(wk_request).
      type: dict
      required: true
    state:
      description:
        - >-
          V(found) returns the earlier runs with evidence on these hosts. V(finished) creates the bundles of all
          interrupted runs, completes those whose evidence came late, and returns the hosts that still have some.
        - >-
          V(opened) starts a run, V(failed) records which task failed on which hosts, V(packed) creates the bundle from
          the hosts' evidence, V(closed) ends the run.
      type: str
      required: true
      choices: [found, finished, opened, failed, packed, closed]
    purpose:
      description: The purpose of the run (V(opened)).
      type: str
      default: target
    boot_id:
      description: Identifies the current boot of the hosts (V(opened)).
      type: str
    interrupted:
      description: Why the run ended early (V(packed)).
      type: str
    secrets_file:
      description: File on the controller with one secret per line, to remove from all evidence (V(opened), V(packed)).
      type: path
EXAMPLES: |
  - name: Find interrupted runs
    wukongim.triage.wk_run:
      state: found
      request: "{{ wk_request }}"
