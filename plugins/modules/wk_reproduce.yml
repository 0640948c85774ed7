---
DOCUMENTATION:
  module: wk_reproduce
  short_description: Repeat the run of a bundle, and compare both
  author: WuKongIM triage harness authors (@WuKongIM)
  description:
    - >-
      Returns the extra vars that repeat the run of the extra var C(bundle) as RV(ignore:run). Called again after
      that run, it compares both. C(playbooks/reproduce.yml) does that.
  options:
    last:
      description: The result of the first call, whose run has finished. Empty for the first call.
      type: dict
      default: {}
EXAMPLES: |
  - name: Get the run to repeat
    wukongim.triage.wk_reproduce:
    register: reproduction
