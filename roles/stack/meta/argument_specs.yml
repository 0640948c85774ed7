---
argument_specs:
  main:
    short_description: Create, start or remove the cluster under test
    description:
      - >-
        A stack consists of the nodes and their load generator. A driver decides how they run, for example in
        containers or as processes. Every driver writes C(stack.json), which identifies the build and the
        configuration, and C(topology.json), which lists the nodes, their addresses and the commands that control
        them.
    options:
      stack_state:
        type: str
        required: true
        choices: [absent, identified, created, started]
        description:
          - C(absent) stops and removes the stack, but keeps its data.
          - C(identified) provides the image or the binaries and records their checksums.
          - C(created) prepares the stack and its data directories without starting anything.
          - C(started) starts all nodes. Role C(workload) starts the simulator.
      stack_request:
        type: dict
        required: true
        description: The validated request, which role C(preflight) saves as C(wk_request).
      stack_work_dir:
        type: path
        default: ""
        description: The run's work directory on the controller. If empty, it is derived from the request.
      stack_forget:
        type: bool
        default: false
        description: Whether removing the stack also deletes the binaries that were copied to the hosts.
      stack_override_template:
        type: str
        default: ""
        description: >-
          A custom template that replaces C(templates/compose/override.yml.j2). Only the compose driver uses it.
      stack_node_template:
        type: str
        default: ""
        description: >-
          A custom template that replaces C(templates/processes/node.toml.j2). Only the processes driver uses it.
          Containers use the checkout's configuration.
      stack_preset_template:
        type: str
        default: ""
        description: Your own template for the simulator, in place of C(templates/DRIVER/dev-sim.yaml.j2).
  describe:
    short_description: Show the version of WuKongIM and its features, without building or starting it
    options:
      stack_request:
        type: dict
        required: true
        description: The validated request, which role C(preflight) saves as C(wk_request).
