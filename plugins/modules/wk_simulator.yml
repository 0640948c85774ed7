---
DOCUMENTATION:
  module: wk_simulator
  short_description: Start simulators on their host
  author: WuKongIM triage harness authors (@WuKongIM)
  description:
    - Starts the simulators that role C(stack) has created, as processes or containers, all at the same time.
  options:
    handles:
      description: The C(sim.handle) of each stack's C(topology.json).
      type: list
      elements: dict
      required: true
    delay:
      description: Seconds to wait first.
      type: float
      default: 0
EXAMPLES: |
  - name: Start the simulator
    wukongim.triage.wk_simulator:
      handles: ["{{ workload_topology.sim.handle }}"]
