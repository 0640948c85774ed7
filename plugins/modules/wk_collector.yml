---
DOCUMENTATION:
  module: wk_collector
  short_description: Collect the evidence of a run on its hosts
  author: WuKongIM triage harness authors (@WuKongIM)
  description:
    - >-
      V(started) copies the collector to a host and starts it in the background. Hosts without a node or simulator of
      the stack are skipped.
    - V(opened) waits until the window begins.
    - >-
      V(followed) waits until it is done, and shows its progress on the simulator's host. On Ctrl-C, the collector
      finishes early. Losing a host is an error before the window, but not later.
    - >-
      V(collected) fetches the evidence, resuming interrupted transfers, and only then removes it from the host.
    - Role C(evidence) calls this plugin.
  options:
    request:
      description: The validated request, which role C(preflight) saves as C(wk_request).
      type: dict
      required: true
    state:
      description: The state to reach.
      type: str
      required: true
      choices: [started, opened, followed, collected]
    python:
      description: Python on the host, 3.8 or newer.
      type: str
      default: python3
    settings:
      description: Settings of the collector (V(started)). They are explained in role C(evidence).
      type: dict
      default: {}
    interrupted:
      description: Reason for stopping a collector that is still running (V(collected)).
      type: str
EXAMPLES: |
  - name: Fetch the evidence from this host
    wukongim.triage.wk_collector:
      state: collected
      request: "{{ evidence_request }}"
