---
DOCUMENTATION:
  module: wk_client
  short_description: Start or finish the verifying client of a run
  author: WuKongIM triage harness authors (@WuKongIM)
  description:
    - V(routed) returns the SSH command for the task's host, which the client uses if it needs a tunnel.
    - >-
      V(started) starts the client in the background on the controller, and waits until it sends messages. A client
      that cannot start does not fail the task. Its history has the reason, and the verdict reports it.
    - V(finished) waits until the client has read all channels from all nodes.
    - Role C(verifying_client) calls this plugin.
  options:
    request:
      description: The validated request, which role C(preflight) saves as C(wk_request).
      type: dict
      required: true
    state:
      description: The state to reach.
      type: str
      required: true
      choices: [routed, started, finished]
    ssh:
      description: The SSH command of each host, as V(routed) returned it.
      type: dict
      default: {}
    gateways:
      description: The C(host:port) of TCP gateways by node id, if the client should not look them up.
      type: dict
      default: {}
EXAMPLES: |
  - name: Start the verifying client
    wukongim.triage.wk_client:
      state: started
      request: "{{ verifying_client_request }}"
    run_once: true
