---
DOCUMENTATION:
  module: wk_search
  short_description: Return the next trial of a search
  author: WuKongIM triage harness authors (@WuKongIM)
  description:
    - >-
      Checks and records the finished trial. Returns the next run as RV(ignore:run), or the outcome if the search is
      complete. If two runs should run in parallel, RV(ignore:beside) is the second. The search reads its options from
      the extra vars.
    - >-
      Each trial is saved in the case, so that the same command continues after an interruption.
      C(playbooks/tasks/next_trial.yml) calls this plugin.
  options:
    name:
      description: The search, as its command is named, for example V(regress) or V(verify-fix).
      type: str
      required: true
    last:
      description: The result of the previous step, whose runs have finished. Empty for the first step.
      type: dict
      default: {}
EXAMPLES: |
  - name: Get the next trial
    wukongim.triage.wk_search:
      name: bisect
