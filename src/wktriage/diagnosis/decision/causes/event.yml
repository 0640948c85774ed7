---
# Recorded events of a node. The most specific cause comes first, because one event implies others. For example, a node
# that ran out of memory also exited and stopped responding.
schema_version: 1
causes:
  - element: out_of_memory
    title: a node that ran out of memory
    component: node_process
    node: true
    when: node_oom_killed == true
    category:
      {failed_sends: online_churn, failed_receives: online_churn, capacity: online_churn, no_impact: online_churn}
    message:
      - "The kernel killed {{ nodes }}{{ at }} because {{ they }} ran out of memory."
    incidents: [oom1]
    hypothesis: more_memory

  - element: disk_full
    title: a full disk
    component: storage_commit
    node: true
    when: disk_full_logged > 0 or disk_free_ratio <= 0.01
    category: {failed_sends: send_path, failed_receives: send_path, capacity: server_hot_path}
    message:
      - "The disk is full on {{ nodes }}{{ at }}, so writes fail."
      - "{{ disk_free_ratio }} of the space is free."
    incidents: [full1]
    hypothesis: disk_space

  - element: read_only_disk
    title: a disk that became read-only
    component: storage_commit
    node: true
    when: read_only_logged > 0
    category: {failed_sends: send_path, failed_receives: send_path, capacity: server_hot_path}
    message:
      - "The disk became read-only on {{ nodes }}{{ at }}, so writes fail."
    incidents: [read-only]
    hypothesis: data_device

  # Clients may not notice the failure for a while: replicas on other nodes still commit.
  - element: failing_store
    title: a store that fails before clients notice
    component: storage_commit
    node: true
    when: disk_full_logged > 0 or read_only_logged > 0 or corrupt_state_logged > 0
    category: {no_impact: send_path}
    message:
      - "{{ nodes }} logged that {{ its }} store is full, read-only or corrupt{{ at }}."
    incidents: []
    hypothesis: data_device

  - element: restarted
    title: a restarted node
    component: node_process
    node: true
    when: node_restarted == true
    category:
      {failed_sends: online_churn, failed_receives: online_churn, capacity: online_churn, no_impact: online_churn}
    message:
      - {if: not seen(any_node(node_restarts > 1)), say: "{{ nodes }} restarted{{ at }}."}
      - if: any_node(node_restarts > 1)
        say: >-
          {{ nodes }} kept restarting, first{{ at }} (up to {{ node_restarts | counted('restart') }} per node).
      - {if: sim_restarts == 0, say: "The simulator does not reconnect {{ its }} users."}
    incidents: [restart1]
    hypothesis: node_restart

  - element: paused
    title: a paused node
    component: node_process
    node: true
    when: node_paused == true
    category: {failed_sends: send_path, failed_receives: send_path, capacity: distributed_lag}
    message:
      - "{{ nodes }} {{ was }} paused{{ at }}."
      - if: any_node(node_paused == true and node_unreachable_at_end == true)
        say: >-
          {{ They }} stayed paused until the run ended.
    incidents: [paused-node, two-paused, freeze1, freezeall]
    hypothesis: unpause

  # The messages of this node's users are not counted, and other users' messages may not have failed yet.
  - element: still_paused
    title: a node that stays paused
    component: node_process
    node: true
    when: node_paused == true and node_unreachable_at_end == true
    category: {no_impact: send_path}
    message:
      - "{{ nodes }} {{ was }} paused{{ at }} and stayed paused until the end."
    incidents: [late-pause]
    hypothesis: unpause

  - element: already_down
    title: a node that was already down
    component: node_process
    node: true
    when: node_down_throughout == true
    category: {any: send_path}
    message:
      - "{{ nodes }} {{ was }} already down or unreachable when the measurement began, and never answered."
    incidents: []
    hypothesis: node_answers

  - element: host_unreachable
    title: a node whose host cannot be reached
    component: node_process
    node: true
    # Without a simulator, nothing else shows whether its users are served.
    when: node_host_silent == true and not known(sim_ever_running)
    category: {any: send_path}
    message:
      - "{{ nodes }} {{ is }} missing: {{ hosts_lost }} could not be reached."
    incidents: []
    hypothesis: node_answers

  - element: exited
    title: a node that went down
    component: node_process
    node: true
    # If its host stopped answering, all that is known is that its peers cannot reach it.
    when: node_exited == true or (node_host_silent == true and peers_reporting_failures >= 1)
    category:
      {failed_sends: send_path, failed_receives: send_path, capacity: send_path, no_impact: send_path}
    message:
      - "{{ nodes }} went down{{ at }} and did not come back."
    incidents: [kill-node1]
    hypothesis: node_back

  # The exit cannot explain a problem during the measurement, but such a run is not healthy.
  - element: exited_after
    title: a node that went down just after the measurement
    component: node_process
    node: true
    when: node_exited_after == true
    category: {no_impact: send_path}
    message:
      - "{{ nodes }} went down{{ at }}, just after the measurement."
    incidents: []
    hypothesis: node_back

  - element: descriptors
    title: a node short of file descriptors or ports
    component: node_process
    node: true
    # At 100 % usage, the kernel refuses new sockets. From 90 %, that can happen before the next sample.
    when: node_descriptors_used >= 0.9 or node_ports_used >= 0.9
    category: {failed_sends: send_path, failed_receives: delivery_path, capacity: server_hot_path}
    message:
      - if: any_node(node_descriptors_used >= 0.9)
        say: "{{ nodes }} {{ has }} almost no file descriptors left{{ at }}."
      - {if: any_node(node_ports_used >= 0.9), say: "{{ nodes }} {{ has }} almost no ports left{{ at }}."}
    incidents: [descriptors]
    hypothesis: more_descriptors

  - element: address_taken
    title: two nodes with the same address
    component: transport
    node: true
    when: answered_by_others > 0
    category: {failed_sends: send_path, failed_receives: delivery_path, capacity: distributed_lag}
    message:
      - "Another node answers at the address of {{ nodes }}."
    incidents: [address-taken]
    hypothesis: node_network

  - element: cut_off
    title: a node that was cut off from the network
    component: transport
    node: true
    inferred: true
    # The node is unreachable although its process is running. The thresholds allow the network to lose two of twenty
    # health checks, or more on a busy host. If other nodes can still reach the node, only its API is unavailable, which
    # does not affect connected users.
    when: >-
      (node_unreachable_at_end == true or node_unreachable_ratio >= 0.1) and node_exited == false
      and not seen(host_cpu_busy >= 0.9 and node_unreachable_ratio < 0.3)
      and node_standstill_ratio == 0 and node_cpu_cores > 0
      and not seen(peers_reporting_failures == 0 and push_errors_to == 0 and send_errors == 0)
      and known(send_errors)
    category: {failed_sends: send_path, failed_receives: delivery_path, capacity: distributed_lag}
    message:
      - "{{ nodes }} could not be reached{{ at }}, although {{ its }} process kept running."
    incidents: [disconnect1]
    hypothesis: node_network

  - element: stalled
    title: a node that keeps freezing
    component: node_process
    node: true
    inferred: true
    # Two similar cases are excluded: a node that stalls because of its CPU quota, and a working node that responds late
    # because the host is busy.
    when: >-
      node_frozen == true and not seen(node_throttled_ratio >= 0.3)
      and not seen(host_cpu_busy >= 0.9 and node_standstill_ratio < 0.1)
    category: {failed_sends: send_path, failed_receives: send_path, capacity: distributed_lag}
    message:
      - if: any_node(node_standstill_ratio > 0)
        say: >-
          {{ nodes }} froze{{ at }}. {{ They }} used no CPU and did not answer requests.
      - if: not seen(any_node(node_standstill_ratio > 0))
        say: >-
          {{ nodes }} froze{{ at }}. {{ They }} did not answer, but the other nodes kept working.
    incidents: [p01, q03]
    hypothesis: peer_stalls

  - element: gate_standstill
    title: a node that froze in a run of the gate
    component: node_process
    node: true
    inferred: true
    # Healthy nodes appear to stall for up to 0.3 s, because their metrics are not scraped at exactly the same time.
    when: seen(gate_node_standstill >= 1 and gate_passed == false)
    category: {failed_sends: send_path, any: distributed_lag}
    message:
      - "{{ nodes }} froze for about {{ gate_node_standstill }}: only the other nodes' timers fired."
    incidents: []
    hypothesis: peer_stalls

  - element: silent
    title: a node that stopped answering
    component: node_process
    node: true
    inferred: true
    # The other nodes' metrics do not cover this node's users. An outage of only the API is harmless, but that can be
    # confirmed only if the process is active and a simulator counts the messages. The thresholds match cut_off.
    when: >-
      node_unreachable == true
      and (node_unreachable_at_end == true or node_unreachable_ratio >= 0.3
      or node_unreachable_ratio >= 0.1 and node_unreachable_seconds >= 10 and not seen(host_cpu_busy >= 0.9))
      and not seen(known(sim_ever_running) and (node_unreachable_at_end == false or node_standstill_ratio == 0))
    category: {any: send_path}
    message:
      - "{{ nodes }} stopped answering{{ at }}."
      - "There was no answer for {{ node_unreachable_seconds }} of the measurement."
    incidents: []
    hypothesis: node_answers

  - element: corrupt_state
    title: a corrupt replica
    component: replication
    when: corrupt_state_logged > 0
    nodes: [corrupt_state_logged > 0]
    category: {failed_sends: send_path, failed_receives: delivery_path}
    message:
      - "{{ nodes }} logged that the state of a replica is corrupt ({{ corrupt_state_logged | counted('line') }})."
    incidents: [W10]
    hypothesis: unexplained

  - element: connections_lost
    title: lost client connections
    component: connections
    node: true
    # At least 10 % of the node's users, and at least three users, must be affected. A restart of the simulator also
    # closes connections.
    when: >-
      connections_lost >= 3 and connections_lost_ratio >= 0.1 and node_unreachable_at_end == false and
      not seen(sim_restarts > 0)
    category:
      {failed_sends: online_churn, failed_receives: online_churn, capacity: online_churn, no_impact: online_churn}
    message:
      - >-
        {{ nodes }} lost {{ connections_lost | counted('client connection') }}{{ at }}, although {{ they }} kept
        running.
      - {if: sim_restarts == 0, say: The simulator does not reopen them.}
    incidents: [gateway-reset3]
    hypothesis: connection_path

  - element: restarted_before
    title: a restart shortly before the window
    component: node_process
    node: true
    when: node_restarted_before == true
    category: {any: online_churn}
    message:
      - "{{ nodes }} restarted{{ at }}, {{ node_recent_start }} before the window."
    incidents: []
    hypothesis: node_restart
