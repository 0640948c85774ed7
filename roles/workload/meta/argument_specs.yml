---
argument_specs:
  main:
    short_description: Wait for the nodes and start the simulator
    description:
      - Role C(stack) must have started the nodes with the same request, whose scenario is the simulator's preset.
        The load runs until the stack is removed.
      - For a scenario of C(wkbench run), it starts a worker on each load host and their coordinators on the first,
        with the files in C(templates/wkbench.yml.j2).
    options:
      workload_request: &request
        type: dict
        required: true
        description: The validated request, which role C(preflight) saves as C(wk_request).
      workload_ready_seconds:
        type: int
        default: 60
        description: Seconds to wait for the nodes. Then the simulator starts anyway, since its errors are evidence.
      workload_work_dir: &work_dir
        type: path
        default: "{{ workload_request.runs_dir }}/.work/{{ workload_request.bundle_id }}"
        description: Where role C(stack) wrote C(topology.json).
  stop:
    short_description: Stop the simulator, and then the nodes
    description:
      - >-
        The nodes are stopped cleanly after their users have disconnected, so that Go writes its coverage counters.
        Call this after role C(evidence) has followed the run to its end.
    options:
      workload_request: *request
      workload_work_dir: *work_dir
