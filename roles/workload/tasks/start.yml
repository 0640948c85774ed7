---
- name: Start the simulator
  wukongim.triage.wk_simulator:
    handles: ["{{ workload_topology.sim.handle }}"]
    # The collector measures the nodes without load first, if that was asked for.
    delay: "{{ workload_request.idle_seconds and workload_request.idle_seconds + 1 }}"
  register: workload_result
