---
DOCUMENTATION:
  module: wk_stop
  short_description: Stop nodes or simulators on their host
  author: WuKongIM triage harness authors (@WuKongIM)
  description:
    - Sends SIGTERM to processes or containers that role C(stack) has created, and waits until they have exited.
      Their files stay.
  options:
    members:
      description: Entries of C(topology.json), from C(nodes) or C(sim).
      type: list
      elements: dict
      required: true
    drain:
      description: Seconds to wait first, at most, until the nodes have no connections left.
      type: float
      default: 0
EXAMPLES: |
  - name: Stop the simulator
    wukongim.triage.wk_stop:
      members: ["{{ workload_topology.sim }}"]
