---
# Sentences that explain a verdict. The messages of the causes are in causes/. In these Jinja templates, {{ a_signal }}
# becomes its value with the unit. A sentence is left out if a value in it is unknown or zero.

# What users noticed, by kind of symptom.
symptoms:
  failed_sends:
    - "{{ send_errors | counted('send') }} failed ({{ send_error_ratio }} of all attempts)."
    - "{{ recv_errors | counted('message') }} did not arrive."
  failed_receives:
    - "{{ recv_errors | counted('message') }} did not arrive, although the servers had accepted them."
    - "{{ send_errors | counted('send') }} failed as well."

# What a healthy run achieved.
healthy:
  - "The simulator sent {{ sent_rate }} of the {{ offered_rate }} offered, and nothing failed."
  - "Mean send latency in the servers was {{ send_server_latency_mean }} (p99 {{ send_server_latency_p99 }})."
  - "Mean send latency at the clients was {{ client_latency_mean }} (p99 {{ client_latency_p99 }})."
  - "The load started after a wait of {{ settling_seconds }} for stable slot leaders."

# What is known if the cause is not.
unexplained:
  - "{{ send_errors | counted('send') }} failed."

# Why other categories are ruled out, with the condition for each sentence.
ruled_out:
  - category: client_bottleneck
    if: sim_cpu_of_limit < 0.7
    say: "The simulator had spare capacity: it used {{ sim_cpu_of_limit }} of its CPU."
  - category: local_capacity
    if: host_cpu_busy < 0.8
    say: "The host had spare CPU: {{ host_cpu_busy }} was in use."
  - category: server_hot_path
    if: send_server_latency_mean < 0.1
    say: "The servers were fast: a send took {{ send_server_latency_mean }}."
  - category: distributed_lag
    if: quorum_wait_mean < 0.05
    say: "Appends waited only {{ quorum_wait_mean }} for their followers."
  - category: online_churn
    if: connections_lost == 0
    say: No node lost a client connection.
  - category: send_path
    if: send_errors == 0
    say: No send failed.
  - category: delivery_path
    if: recv_errors == 0 and not seen(deliveries_lost_ratio > 0 or deliveries_repeated_ratio > 0)
    say: No receive failed.

# The first step towards the cause, by kind of symptom.
problems:
  failed_sends: Sends fail.
  failed_receives: Messages do not arrive.
  capacity: Sends are slow, or the send rate is too low.
  too_few: Messages are late or the send rate is too low, although the servers answer in time.
  deliveries: Sends succeed, but their deliveries are late or unacknowledged.
  miscounted_deliveries: Sends succeed, but deliveries are lost or duplicated.
  anomaly: The verifying client found an anomaly.
  recovery: The cluster did not recover from the fault in time.
  unknown: A success criterion was not met.

# Details about the resources that each slow stage uses.
servers:
  append_pool:
    - >-
      {{ nodes }} has {{ store_workers | counted('worker') }} for appends, with a utilization of
      {{ store_workers_busy }}. The append rate is {{ appends_rate }}, and each append takes {{ store_task_mean }}.
    - "{{ nodes }} leads {{ appends_vs_peers }} times as many appends as the other nodes."
    - &commit >-
      A commit to the disk takes {{ storage_commit_mean }}, of which the disk itself takes {{ storage_device_share }}.
  own_store:
    - *commit
  followers:
    - "Waiting for followers takes {{ quorum_wait_share }} of the append latency."
    - "An exchange with a follower takes {{ peer_exchange_mean }}."
    - *commit
  delivery:
    - "A batch of deliveries takes {{ delivery_batch_mean }}."
    - "{{ delivery_backlog | counted('batch', 'batches') }} waited for a worker on one node."

# What is unknown because of a host, a clock or this tool.
disturbances:
  - signal: hosts_lost
    what: "what happened on {{ hosts_lost }}"
    why: The evidence could not be fetched, or the collector process died.
  - signal: metrics_since_start
    what: what the nodes measured in the window alone
    why: Each node was scraped only once, so its metrics cover its whole uptime, including the warm-up.
  - signal: node_recent_start
    what: what happened before the last start of a node
    why: "The node started only {{ node_recent_start }} before the measurement."
  - signal: unsettled
    what: whether the cluster was stable when the load began
    why: "The wait for a stable cluster ended because {{ unsettled }}."
  - signal: routes_awaited
    what: how many deliveries were lost before the measurement
    why: "The measurement was delayed because {{ routes_awaited | counted('connected user') }} had no presence route."
  - signal: clock_step
    what: "the order of events on {{ clock_step_host }} and on other hosts"
    why: "The host's clock jumped by {{ clock_step }} during the run."
  - signal: profiled_in_window_seconds
    what: how much profiling affected the measurement
    why: "CPU profiles were recorded during {{ profiled_in_window_seconds }} of the measurement."

# What is unknown about a cluster that runs without WuKongIM's simulator.
clients_unseen:
  signal: sim_ever_running
  what: what the clients noticed
  why: There is no simulator. Sends that reach no gateway and messages that never arrive are not counted.

# The headline if there is only a load generator's report.
only_clients:
  met: The client-side thresholds are met.
  missed: The client-side thresholds are not met.
  unknown: Some client-side thresholds could not be checked.
  figures:
    - "{{ sent_rate }} of the {{ offered_rate }} offered were sent, with a p99 of {{ client_latency_p99 }}."
    - "{{ send_errors | counted('send') }} failed."
    - "{{ recv_errors | counted('message') }} did not arrive."
  limit: The report contains no server-side data.

# The cost of one message, summed over all nodes. Background load has little effect on it.
message_cost: "{{ cost_cpu }} of CPU, {{ cost_allocations }} allocations, {{ cost_calls }} calls between nodes"
