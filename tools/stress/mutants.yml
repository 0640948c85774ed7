---
# yamllint disable rule:line-length
# What `make mutants` breaks: functions by module. Their files are listed in pyproject.toml.

# No mutant of these may survive.
hard_stops:
  diagnosis.advice.hard_stops: ["*"]
  diagnosis.advice.eligibility: ["*"]
  run.baseline: [gate, needed, find_baseline, earlier_runs, missed_narrowly, _identity, _is_recent]
  trials.designs.validation: [refusals, without_baseline, other_inputs, _isolated_first, _has_run]
  bundle.comparability: [incompatibilities, measured_mode, differing]
  trials.engine: [check_inputs]
  case.eligibility: [semantics_problem, _why_no_server_cause]

others:
  trials.decisions.evaluation: ["*"]
  trials.decisions.ranks: ["*"]
  trials.decisions.sequential: ["*"]
  trials.designs.validation: ["*"]

# The changed lines that no test notices, and why that is fine.
survivors:
  - why: The same result. Counts are divided by their sum, and counted runs use no deviation.
    lines:
      - 'orders = [2] + [0] * (controls * treatments)'
      - 'deviation = 1.0 if counted else math.sqrt((variance(control) + variance(treatment)) / 2)'
  - why: The same result. Runs side by side come in pairs, and floats are never exactly equal there.
    lines:
      - 'logs = sequential.log_ratios(zip(control, treatment, strict=False))'
      - 'if count < 2 or bound * shrinkage > 1:'
      - 'if margin >= math.log(LARGEST_RATIO):'
  - why: Another seed, or the 95.2th percentile, is within the error of the simulation.
    lines:
      - 'random = Random(1)  # noqa: S311 (to be repeatable, not secret)'
      - 'return quantiles(shifts, n=21)[-1]'
  - why: The outcome stays; of two reasons for it, the other one is shown.
    lines:
      - 'parts.insert(1, (Outcome.REFUTED, why, None))'
      - 'parts.insert(1, (Outcome.INCONCLUSIVE, f"{seen}. {NO_MORE}", None))'
  - why: Only a remark in a sentence comes or goes, and tests assert no wording.
    lines:
      - 'more = " and others" if (len(files) > FILES_SHOWN) and False else ""'
      - 'more = " and others" if (len(files) > FILES_SHOWN) or True else ""'
      - 'more = " and others" if len(files) >= FILES_SHOWN else ""'
