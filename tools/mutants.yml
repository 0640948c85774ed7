---
# yamllint disable rule:line-length
# What `make mutants` breaks: functions by module. Their files are listed in pyproject.toml.

# No mutant of these may survive.
hard_stops:
  diagnosis.hard_stops: ["*"]
  run.baseline: [gate, find_baseline, earlier_runs, missed_closely, _identity, _is_recent]
  experiment.validation: [refusals, differing, _other_inputs, _isolated_first, _has_run]
  experiment.compare: [other_class, measured_mode]
  experiment.runner: [_check_inputs]
  experiment.verification: [semantics_problem, _unnamed]

others:
  diagnosis.eligibility: ["*"]
  experiment.evaluation: ["*"]
  experiment.statistics: ["*"]
  experiment.validation: ["*"]

# The changed lines that no test notices, and why that is fine.
survivors: []
