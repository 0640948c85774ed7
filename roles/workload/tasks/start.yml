---
- name: Start the simulator
  wukongim.triage.wk_members:
    state: started
    members: ["{{ workload_topology.sim }}"]
    # The collector measures the nodes without load first, if that was asked for.
    delay: "{{ workload_request.idle_seconds and workload_request.idle_seconds + 1 }}"
  register: workload_result
