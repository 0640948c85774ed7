---
DOCUMENTATION:
  module: wk_preflight
  short_description: Check whether a run can start
  author: WuKongIM triage harness authors (@WuKongIM)
  description:
    - Checks the results of C(wk_host_probe). Reports all errors at once, with a remedy for each.
    - Remembers inventory, checkout, binaries and build command, if none is remembered yet.
    - Role C(preflight) calls this plugin.
  options:
    request:
      description: The validated request, which role C(preflight) saves as C(wk_request).
      type: dict
      required: true
    answers:
      description: The results of C(wk_host_probe) by host.
      type: dict
      required: true
    only_check:
      description: Whether this is a check without a run. A check only saves settings if C(wk_remember) is set.
      type: bool
      default: false
EXAMPLES: |
  - name: Check whether the run can start
    wukongim.triage.wk_preflight:
      request: "{{ wk_request }}"
      answers: "{{ preflight_answers }}"
