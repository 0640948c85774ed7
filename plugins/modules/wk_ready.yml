---
DOCUMENTATION:
  module: wk_ready
  short_description: Wait for nodes to be ready for writes, and start their simulators
  author: WuKongIM triage harness authors (@WuKongIM)
  description:
    - >-
      Polls each node's C(/readyz) until it returns 200 or the timeout expires. A node that does not start does not
      fail the task, because the verdict reports it. RV(ignore:waiting) lists such nodes with their last responses.
    - A node opens its API only after it can write, so a refused connection means "not yet".
    - Then it waits up to 40 s until the leaders of the slots have settled, unless the request has C(start_at_once).
      If they don't, it says so and goes on.
    - It stops waiting when the collector of any host sees a node that keeps exiting. Then it starts no
      simulator, unless there is a second stack.
  options:
    request:
      description: The validated request, which role C(preflight) saves as C(wk_request).
      type: dict
      required: true
    nodes:
      description: Nodes, each with C(name) and C(api_url).
      type: list
      elements: dict
      required: true
    beside:
      description: The C(request) and the C(nodes) of a second stack to wait for.
      type: dict
    simulators:
      description: Entries of C(topology.json) on this host. They start when the nodes are ready, or the time is over.
      type: list
      elements: dict
      default: []
    timeout:
      description: Seconds to wait for all nodes.
      type: float
      default: 60
EXAMPLES: |
  - name: Wait for the node of this host
    wukongim.triage.wk_ready:
      request: "{{ workload_request }}"
      nodes: [{name: wk-node1, api_url: "http://127.0.0.1:5001"}]
