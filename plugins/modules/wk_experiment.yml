---
DOCUMENTATION:
  module: wk_experiment
  short_description: Return the next run of an experiment
  author: WuKongIM triage harness authors (@WuKongIM)
  description:
    - >-
      Records the finished run, and returns the next one as RV(ignore:run), or the outcome if none is left. The extra
      vars define the experiment. RV(ignore:beside) is a second run for the same time, or empty.
    - >-
      Each step is saved in the case, so that the same command continues after an interruption.
      C(playbooks/tasks/next_run.yml) calls it.
  options:
    program:
      description: The kind of experiment or search.
      type: str
      required: true
      choices: [experiment, investigate, bisect, regress, history, verify, reproduce]
    last:
      description: The result of the previous step, whose run has finished. Empty for the first step.
      type: dict
      default: {}
EXAMPLES: |
  - name: Get the next run
    wukongim.triage.wk_experiment:
      program: bisect
