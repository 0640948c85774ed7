---
# How the cluster responded to a fault that the user requested. The fault itself is an input of the run, so only these
# causes and those in anomaly.yml apply to such a run. A cause with the category key `recovery` fails a run only if the
# recovery missed its limit. Otherwise the verdict shows it as the explanation of the delay.
schema_version: 1
causes:
  - element: crash_after_fault
    title: a crash that was not requested
    component: node_process
    node: true
    # A fault starts each node at most once.
    when: >-
      node_panics > 0 or seen(node_oom_killed == true) or seen(node_restarts > 1) or seen(node_exited_after == true)
      or node_stopped_by_fault == false and (node_exited == true or node_restarted == true)
    category: {any: send_path}
    message:
      - "{{ nodes }} crashed or exited{{ at }}, which was not part of the requested fault."
    incidents: []
    hypothesis: crash_after_fault

  - element: fault_not_healed
    title: a fault that could not be healed
    component: none
    when: fault_problem != 'none'
    category: {any: insufficient_evidence}
    message:
      - "The fault could not be healed: {{ fault_problem }}."
    incidents: []
    hypothesis: repeat_run

  - element: dead_leader
    title: channels whose leader is down
    component: replication
    when: channels_with_dead_leader > 0
    category: {recovery: send_path}
    message:
      - "The leader of {{ channels_with_dead_leader | counted('channel') }} is down, and no other node has taken over."
    incidents: []
    hypothesis: leader_failover

  - element: stuck_channel
    title: channels that keep refusing sends
    component: channel_append
    # Sends must account for most of the outage. Otherwise it continued after the refusals had ended.
    when: backpressure_logged > 0 and unrecovered_channels > 0 and send_share_of_recovery >= 0.8
    category: {recovery: send_path}
    message:
      - The servers refused {{ backpressure_logged | counted('send') }} with the error "backpressured".
    incidents: []
    hypothesis: stuck_append

  - element: slow_before_fault
    title: a cluster that was already slow before the fault
    component: none
    # A channel needs about six timely messages in a row to count as recovered. If 5 % are late anyway, a quarter of the
    # channels fail that test without any fault.
    when: channels_over_recovery_limit > 0 and late_before_fault_ratio >= 0.05
    category: {any: insufficient_evidence}
    message:
      - if: not seen(host_cpu_busy >= 0.9)
        say: "{{ late_before_fault_ratio }} of the messages were already late before the fault."
      - if: host_cpu_busy >= 0.9
        say: "The host has no CPU left, and {{ late_before_fault_ratio }} of the messages were late before the fault."
    incidents: []
    hypothesis: repeat_run

  - element: slow_send_recovery
    title: sends that recover too slowly
    component: channel_append
    when: channels_over_recovery_limit > 0 and send_share_of_recovery >= 0.8
    category: {recovery: send_path}
    message:
      - The servers' evidence does not show why the sends kept failing.
    incidents: []
    hypothesis: unexplained

  - element: routes_after_fault
    title: presence routes that were lost in a fault
    component: presence
    when: users_without_route > 0 and deliveries_missed_in_fault > 0 and send_share_of_recovery < 1
    category: {recovery: delivery_path}
    message:
      - "The servers had no presence route for at least {{ users_without_route | counted('connected user') }}."
    incidents: []
    hypothesis: restore_routes

  - element: slow_delivery_recovery
    title: deliveries that recover too slowly
    component: delivery
    when: channels_over_recovery_limit > 0
    category: {recovery: delivery_path}
    message:
      - The servers' evidence does not show why the deliveries kept failing.
    incidents: []
    hypothesis: unexplained
