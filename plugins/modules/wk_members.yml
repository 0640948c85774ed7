---
DOCUMENTATION:
  module: wk_members
  short_description: Start, await or stop simulators and nodes on their host
  author: WuKongIM triage harness authors (@WuKongIM)
  description:
    - Starts processes or containers that role C(stack) has created, all at the same time.
    - Stops them with SIGTERM, the simulators first, and waits until they have exited. Their files stay.
  options:
    state:
      description: Whether they shall run. V(ready) waits for nodes and starts the O(simulators), for C(wk_ready).
      type: str
      choices: [started, ready, stopped]
      required: true
    members:
      description: Entries of C(topology.json), from C(sim) or C(nodes).
      type: list
      elements: dict
      required: true
    simulators:
      description: Entries that are started if all nodes get ready in time.
      type: list
      elements: dict
      default: []
    settle:
      description: The nodes of each cluster whose leaders have to settle before that, for at most 40 s.
      type: list
      elements: list
      default: []
    delay:
      description: Seconds to wait before they are started.
      type: float
      default: 0
    drain:
      description: Seconds to wait, at most, until the nodes have no connections left, before they are stopped.
      type: float
      default: 0
    timeout:
      description: Seconds to wait, at most, until each node is ready, or the file in its C(unless) exists.
      type: float
      default: 60
EXAMPLES: |
  - name: Start the nodes
    wukongim.triage.wk_members:
      state: started
      members: "{{ workload_topology.nodes }}"
