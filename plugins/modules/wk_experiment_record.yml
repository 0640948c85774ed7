---
DOCUMENTATION:
  module: wk_experiment_record
  short_description: Write the finding of a case into a checkout
  author: WuKongIM triage harness authors (@WuKongIM)
  description:
    - >-
      Adds a dated section to C(docs/development/WKSIM_STRESS_FINDINGS.md), newest first. An existing section is never
      changed, so it can be edited.
  options:
    case:
      description: Id of the case.
      type: str
      required: true
    checkout:
      description: The WuKongIM checkout. If empty, the enclosing checkout or the saved setting is used.
      type: path
      default: ""
    cases_dir:
      description: The directory of cases; empty for C(cases).
      type: path
      default: ""
EXAMPLES: |
  - name: Write the finding into the checkout
    wukongim.triage.wk_experiment_record:
      case: "{{ case }}"
      checkout: "{{ wukongim_checkout }}"
