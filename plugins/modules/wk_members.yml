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
      description: >-
        The state of the members. V(ready) waits for the nodes and then starts the O(simulators). C(wk_ready) uses
        that state.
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
      description: >-
        One list of nodes per cluster. Before starting the simulators, the module waits up to 40 s for the slot
        leaders of each cluster to settle.
      type: list
      elements: list
      default: []
    delay:
      description: Seconds to wait before they are started.
      type: float
      default: 0
    drain:
      description: The maximum seconds to wait for client connections to close before the nodes are stopped.
      type: float
      default: 0
    timeout:
      description: >-
        The maximum seconds to wait for the nodes. The wait for a node ends early if the file named by its key
        C(unless) exists.
      type: float
      default: 60
EXAMPLES: |
  - name: Start the nodes
    wukongim.triage.wk_members:
      state: started
      members: "{{ workload_topology.nodes }}"
