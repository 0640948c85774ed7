---
argument_specs:
  main:
    short_description: Bring the cluster under test into a state
    description:
      - Drivers differ here and nowhere else. Each writes C(stack.json) (what the stack is) and
        C(topology.json) (its nodes, how to reach them, and the verbs that act on them).
    options:
      stack_state:
        type: str
        required: true
        choices: [absent, identified, created, started]
        description:
          - C(absent), stopped and removed, data kept.
          - C(identified), its image or binaries are there and known.
          - C(created), everything exists on the data that the mode asks for, and nothing runs.
          - C(started), all nodes run. Role C(workload) starts the simulator.
      stack_request:
        type: dict
        required: true
        description: The checked request.
      stack_work_dir:
        type: path
        default: ""
        description: The harness's own folder of the run; empty for that of the request.
      stack_forget:
        type: bool
        default: false
        description: >-
          Whether what a driver keeps on the hosts for the next run goes, too (C(absent)): binaries
          that were copied there.
      stack_override_template:
        type: str
        default: ""
        description: Driver compose, your own template in place of C(templates/compose/override.yml.j2).
      stack_node_template:
        type: str
        default: ""
        description: >-
          Driver processes, your own template in place of C(templates/processes/node.toml.j2). Containers use the
          checkout's configuration.
      stack_preset_template:
        type: str
        default: ""
        description: Your own template for the simulator, in place of C(templates/DRIVER/dev-sim.yaml.j2).
      stack_replay_dir:
        type: path
        default: "{{ stack_request.host_dir }}/.replay/{{ stack_request.project }}"
        description: Driver replay, where on each host the recording and the stand-in program lie.
      stack_replay_address:
        type: str
        default: 127.0.0.1
        description: Driver replay, where the stand-ins listen and the collector beside them finds them.
      stack_replay_python:
        type: str
        default: "{{ ansible_python_interpreter | default('python3') }}"
        description: Driver replay, the Python (3.8 or newer) that runs them on the hosts.
  describe:
    short_description: Show the version of WuKongIM and its features, without building or starting it
    options:
      stack_request:
        type: dict
        required: true
        description: The checked request.
