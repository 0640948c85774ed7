---
DOCUMENTATION:
  module: wk_wkbench
  short_description: Start the workers and coordinators of wkbench on their host
  author: WuKongIM triage harness authors (@WuKongIM)
  description:
    - Starts the workers that role C(stack) has created on this host. With O(load), it also starts the program
      that runs C(wkbench run) for all workers and tells the collector their status. All end with the stack.
    - On Compose, worker and coordinators run in the simulator's container.
  options:
    directory:
      description: The stack's directory on the host.
      type: path
      required: true
    handles:
      description: The C(handle) of each of this host's C(workers) in C(topology.json).
      type: list
      elements: dict
      required: true
    generator:
      description: The C(load_generator) in C(topology.json), such as C([wkcli, bench]).
      type: list
      elements: str
      required: true
    load:
      description: The rendered C(wkbench.yml.j2) of role C(workload); only on the host of the first worker.
      type: dict
      default: {}
    mounted_at:
      description: Where the worker's directory is in its container. The action plugin sets it.
      type: str
      default: ""
    program:
      description: The C(wkload) program, which controls the load, encoded in Base64. The action plugin sets it.
      type: str
      default: ""
    control_token:
      description: Protects the control API of the workers. It is only kept in the environment of the processes.
      type: str
      required: true
    api_token:
      description: The token of the nodes' benchmark API, if they need one.
      type: str
      default: ""
    delay:
      description: Seconds to wait before the load begins.
      type: float
      default: 0
EXAMPLES: |
  - name: Start a worker
    wukongim.triage.wk_wkbench:
      directory: /srv/wktriage/.processes/wktriage
      handles: ["{{ workload_topology.workers[1].handle }}"]
      generator: "{{ workload_topology.load_generator }}"
      control_token: "{{ workload_token }}"
