---
DOCUMENTATION:
  module: wk_stack
  short_description: Create, start or remove a stack
  author: WuKongIM triage harness authors (@WuKongIM)
  description:
    - >-
      Calls the driver of the request. The driver's task file in role C(stack) calls this module, and does the work on
      the hosts.
  options:
    request:
      description: The checked request.
      type: dict
      required: true
    state:
      description:
        - >-
          V(absent) stops and removes the stack, but keeps its data. V(identified) finds or builds its image or
          binaries. V(placed) returns the variables for the hosts' tasks.
        - >-
          V(created) prepares the data and creates the stack without starting it. V(started) starts all nodes,
          V(loaded) the simulator.
      type: str
      required: true
      choices: [absent, identified, placed, created, started, loaded]
    work_dir:
      description: The run's work directory; empty for that of the request.
      type: path
      default: ""
    hosts:
      description: Inventory names of the stack's hosts.
      type: list
      elements: str
      default: [localhost]
    address:
      description: Address on which the stack's processes listen.
      type: str
      default: 127.0.0.1
    held_ports:
      description: For each host, the ports that its processes already use, by process name.
      type: dict
      default: {}
    reports:
      description: For each host, the result of the driver's module.
      type: dict
      default: {}
EXAMPLES: |
  - name: Bring up the stack
    wukongim.triage.wk_stack:
      state: started
      request: "{{ stack_request }}"
