---
DOCUMENTATION:
  module: wk_baseline
  short_description: Find the healthy baseline of a stack
  author: WuKongIM triage harness authors (@WuKongIM)
  description:
    - >-
      Finds a healthy C(smoke-default) with the same image, node configuration, hosts, driver and boot that is at most
      24 h old. It is classified again if its files or the rules have changed.
    - >-
      If a baseline has to run first, returns its request as RV(ignore:run). If the baseline is not healthy, creates a
      bundle that says so and returns RV(ignore:refused).
    - Role C(baseline) calls this plugin.
  options:
    request:
      description: The validated request, which role C(preflight) saves as C(wk_request).
      type: dict
      required: true
    boot_id:
      description: Identifies the current boot of the hosts.
      type: str
      default: ""
    ran:
      description: Ids of the baselines that already ran for this request.
      type: list
      elements: str
      default: []
EXAMPLES: |
  - name: Find a healthy baseline
    wukongim.triage.wk_baseline:
      request: "{{ baseline_request }}"
      boot_id: "{{ baseline_boot_id }}"
