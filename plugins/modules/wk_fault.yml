---
DOCUMENTATION:
  module: wk_fault
  short_description: Inject the fault of a run, and heal it
  author: WuKongIM triage harness authors (@WuKongIM)
  description:
    - >-
      V(injected) waits C(fault_at) seconds, injects the fault into the chosen nodes of the task's host, and heals it
      after C(fault_seconds). Each step is recorded with its times and its observed effect. A step without effect
      does not fail the task, but makes the verdict inconclusive.
    - V(over) waits up to 40 s until the leaders of the slots have settled, and then tells the verifying client that
      the fault is over. After that, V(injected) changes nothing.
    - Role C(faults) calls this plugin.
  options:
    request:
      description: The validated request, which role C(preflight) saves as C(wk_request).
      type: dict
      required: true
    state:
      description: The state to reach.
      type: str
      required: true
      choices: [injected, over]
EXAMPLES: |
  - name: Inject the fault and heal it
    wukongim.triage.wk_fault:
      state: injected
      request: "{{ faults_request }}"
