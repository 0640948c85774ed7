---
# Defines every signal that the package computes and that rules can refer to.
#
# scope:
#   cluster  The signal has one value (node: null).
#   node     The signal has one value per node. Use it only inside any_node and all_nodes.
#   both     The signal has per-node values inside any_node and all_nodes, and one aggregated value
#            elsewhere. `meaning` names the aggregation. Latencies pool the histograms of all nodes.
#
# Any signal can be unknown. "The window" is the measurement window.
#
# `title` is inserted into sentences for users. For a bool, it names what exists when the signal is
# true ("a lost quorum"). For a count, it is a plural ("failed sends"). Otherwise, it is a singular
# without an article ("offered rate").
schema_version: 1
signals:

  # window
  - name: window_seconds
    title: measurement duration
    unit: "s"
    scope: cluster
    meaning: Duration of the measurement window
    source: window.json, status.jsonl
  - name: collector_window_valid
    title: a valid measurement
    unit: "bool"
    scope: cluster
    meaning: Whether the collector considers the window valid; unknown without window.json
    source: window.json
  - name: collection_interrupted
    title: an interrupted collection
    unit: "bool"
    scope: cluster
    meaning: >-
      Whether collecting was interrupted, or the manifest is incomplete; unknown without manifest
    source: manifest.json
  - name: interruption
    title: reason why the run ended early
    unit: "string"
    scope: cluster
    meaning: Why the run ended early, or "none"; unknown without manifest
    source: manifest.json
  - name: ended_by
    title: what ended the run early
    unit: "string"
    scope: cluster
    meaning: >-
      What ended the run early: user, controller or lost_hosts; otherwise "itself"; unknown without
      manifest
    source: manifest.json
  - name: profiled_in_window_seconds
    title: CPU profiling time during the measurement
    unit: "s"
    scope: cluster
    meaning: Length of the CPU profiles that were taken in the window; otherwise 0
    source: window.json
  - name: collector_jitter_p99_ms
    title: delay of status samples (p99)
    unit: "ms"
    scope: cluster
    meaning: >-
      How late status samples were taken compared with their schedule, p99; unknown without
      window.json
    source: window.json
  - name: status_samples
    title: status samples
    unit: "count"
    scope: cluster
    meaning: Answered status samples in the window
    source: status.jsonl
  - name: status_coverage
    title: share of the expected status samples that were collected
    unit: "share"
    scope: cluster
    meaning: Answered status samples divided by the expected number
    source: status.jsonl
  - name: status_longest_gap
    title: longest gap between status samples
    unit: "s"
    scope: cluster
    meaning: Longest time in the window without an answered status sample
    source: status.jsonl
  - name: status_unreadable_rows
    title: unreadable status rows
    unit: "count"
    scope: cluster
    meaning: Damaged or truncated rows of status.jsonl
    source: status.jsonl
  - name: sim_restarts
    title: restarts of the simulator
    unit: "count"
    scope: cluster
    meaning: >-
      Simulator restarts since it first ran: run_id changes or counters going backwards
    source: status.jsonl
  - name: sim_ever_running
    title: a running simulator
    unit: "bool"
    scope: cluster
    meaning: The simulator was seen in state running at least once
    source: status.jsonl
  - name: counters_moved
    title: sent messages
    unit: "bool"
    scope: cluster
    meaning: messages_sent or an error counter grew inside the window
    source: status.jsonl
  - name: counter_intervals
    title: intervals between published counters
    unit: "count"
    scope: cluster
    meaning: Intervals in the window between two updates of the simulator's counters (10 s each)
    source: status.jsonl
  - name: publication_coverage
    title: share of the measurement covered by the simulator's counters
    unit: "share"
    scope: cluster
    meaning: >-
      Share of the window in which no update of the simulator's counters was missed (they are at
      most 15 s apart)
    source: status.jsonl
  # stack
  - name: workload_ran
    title: a sent message
    unit: "bool"
    scope: cluster
    meaning: The simulator ran and messages were sent at some time
    source: status.jsonl
  - name: last_error_seen
    title: a last_error reported by the simulator
    unit: "bool"
    scope: cluster
    meaning: >-
      The simulator reported a last_error after it was first running (if it never was: at the end)
    source: status.jsonl
  - name: sim_refusal
    title: reason why the simulator refused its workload
    unit: "string"
    scope: cluster
    meaning: What the simulator finds wrong with its workload; "none" if it runs
    source: logs/compose/wk-sim.log, status.jsonl
  - name: sim_last_words
    title: exit message of the simulator
    unit: "string"
    scope: cluster
    meaning: >-
      The simulator's last output, if it restarted twice in 25 s and the load never ran; otherwise
      "none"
    source: logs/compose/wk-sim.log, resources.jsonl, events.jsonl
  - name: sim_last_words_about
    title: setting in the simulator's exit message
    unit: "string"
    scope: cluster
    meaning: >-
      The setting whose name, line, port or path appears in the exit message, and the template that
      sets it
    source: config/dev-sim.yaml, fingerprint.json
  - name: workload_mismatch
    title: workload values that differ from the request
    unit: "count"
    scope: cluster
    meaning: Workload values that the simulator reports differently than requested
    source: config/workload.json, env.txt, status.jsonl
  - name: nodes_expected
    title: expected nodes
    unit: "count"
    scope: cluster
    meaning: Nodes in the topology, or else in the names of the bundle's files
    source: topology.json
  - name: nodes_never_up
    title: nodes that never came up
    unit: "count"
    scope: cluster
    meaning: Nodes without any sign of life in the whole recording
    source: health.jsonl, metrics/, logs/
  - name: node_never_up
    title: a node that never came up
    unit: "bool"
    scope: node
    meaning: The node never answered a health check or scrape, and logged no start
    source: health.jsonl, metrics/, logs/, status.jsonl
  - name: node_absent
    title: a node without any process
    unit: "bool"
    scope: node
    meaning: No process of this node was ever seen, while those of other nodes were recorded
    source: resources.jsonl, docker-stats.jsonl, logs/
  - name: node_start_failed
    title: a node that failed to start
    unit: "bool"
    scope: node
    meaning: >-
      The node failed to start because of its own problem: it keeps exiting, an unknown setting,
      lifecycle_start_failed or a panic. A timeout while waiting for a writable cluster does not
      count
    source: logs/
  - name: node_last_words
    title: exit message of a node
    unit: "string"
    scope: node
    meaning: >-
      The node's panic or last log line, if it restarted twice in 25 s and the load never ran;
      otherwise "none". A timeout while waiting for a writable cluster does not count
    source: logs/compose/, resources.jsonl, events.jsonl
  - name: node_last_words_about
    title: setting in a node's exit message
    unit: "string"
    scope: node
    meaning: >-
      The setting whose name, port or path appears in the exit message, and the file, template or
      node_env that sets it
    source: config/, fingerprint.json
  - name: sim_socket_shortage
    title: resource that the simulator ran out of
    unit: "string"
    scope: cluster
    meaning: File descriptors or ports, according to the simulator's errors; otherwise "none"
    source: logs/, status.jsonl
  - name: node_panics
    title: panics in the node logs
    unit: "count"
    scope: both
    meaning: >-
      Panics in the node's logs; cluster: sum
    source: logs/

  # client
  - name: offered_rate
    title: offered rate
    unit: "1/s"
    scope: cluster
    meaning: >-
      Messages per second according to the workload: rate x (person + group channels)
    source: config/workload.json, status.jsonl
  - name: sent_rate
    title: sent rate
    unit: "1/s"
    scope: cluster
    meaning: Successful sendacks per second over the window
    source: status.jsonl
  - name: attempted_rate
    title: attempted rate
    unit: "1/s"
    scope: cluster
    meaning: (sent + send_errors) per second over the window
    source: status.jsonl
  - name: messages_sent
    title: sent messages
    unit: "count"
    scope: cluster
    meaning: Successful sendacks in the window
    source: status.jsonl
  - name: achieved_rate_ratio
    title: share of the load that was sent
    unit: "share"
    scope: cluster
    meaning: sent / offered, 0 to 1; 1 = the offered rate was achieved
    source: status.jsonl
  - name: attempted_rate_ratio
    title: share of the offered rate that was attempted
    unit: "share"
    scope: cluster
    meaning: >-
      (sent + send_errors) / offered, 0 to 1; below 1 the simulator could not keep up with the
      offered rate
    source: status.jsonl
  - name: worst_achieved_rate_ratio
    title: share of the load that was sent in the worst 10 s
    unit: "share"
    scope: cluster
    meaning: achieved_rate_ratio of the worst 10 s interval in the window
    source: status.jsonl
  - name: intervals_below_offer_ratio
    title: share of the time below 90 % of the offered rate
    unit: "share"
    scope: cluster
    meaning: Share of the 10 s intervals in which less than 90 % of the offered messages were sent
    source: status.jsonl
  - name: unsent_beside_failures_ratio
    title: minimum share of the load that failures held back
    unit: "share"
    scope: cluster
    meaning: >-
      Lower limit for messages that were not sent because earlier ones had failed, divided by the
      offered messages. For each 10 s interval: messages not attempted, times the share of failures
      among those attempted
    source: status.jsonl
  - name: tail_meets_offer
    title: full load without failures at the end of the measurement
    unit: "bool"
    scope: cluster
    meaning: >-
      In the last third of the window, at least 95.2 % of the offered messages were sent, and none
      failed
    source: status.jsonl
  - name: send_errors
    title: failed sends
    unit: "count"
    scope: cluster
    meaning: >-
      Failed sends in the window; since = first 10 s interval with one, or the first in the logs
    source: status.jsonl
  - name: recv_errors
    title: failed receives
    unit: "count"
    scope: cluster
    meaning: Receive errors in the window
    source: status.jsonl
  - name: send_error_ratio
    title: share of the attempted sends that failed
    unit: "share"
    scope: cluster
    meaning: send_errors / (sent + send_errors)
    source: status.jsonl
  - name: recv_error_ratio
    title: share of the receives that failed
    unit: "share"
    scope: cluster
    meaning: recv_errors / (sent + recv_errors)
    source: status.jsonl
  - name: errors_before_window
    title: failures before the measurement
    unit: "count"
    scope: cluster
    meaning: >-
      Failures between the warm-up and the start of the window: errors of a cold start
    source: status.jsonl
  - name: errors_early_share
    title: share of the failures in the first third of the measurement
    unit: "share"
    scope: cluster
    meaning: Share of the failures that happened in the first third of the window
    source: status.jsonl
  - name: error_free_tail
    title: time without failures at the end
    unit: "s"
    scope: cluster
    meaning: Time from the last failure to the end of the window; the whole window if there was none
    source: status.jsonl
  - name: error_intervals_ratio
    title: share of the time with failures
    unit: "share"
    scope: cluster
    meaning: Share of the 10 s intervals with new failures
    source: status.jsonl
  - name: verify_recv_on
    title: a simulator that verifies receives
    unit: "bool"
    scope: cluster
    meaning: The simulator verifies receives; otherwise recv_errors is always 0
    source: status.jsonl
  - name: warmup_touches_all
    title: a warm-up that touches every channel
    unit: "bool"
    scope: cluster
    meaning: The warm-up was long enough for one send to every channel
    source: status.jsonl
  - name: concurrency
    title: in-flight messages allowed per stream
    unit: "count"
    scope: cluster
    meaning: Most messages in flight per stream
    source: status.jsonl
  - name: in_flight_limit
    title: in-flight messages allowed in the simulator
    unit: "count"
    scope: cluster
    meaning: >-
      Upper limit of messages in flight: the sum over all streams of min(concurrency,
      channels)
    source: status.jsonl
  - name: client_latency_mean
    title: send latency at the clients (mean)
    unit: "s"
    scope: cluster
    meaning: Time from a send to its acknowledgement, in the window and a few seconds around it
    source: load.json
  - name: client_latency_p99
    title: send latency at the clients (p99)
    unit: "s"
    scope: cluster
    meaning: >-
      Time from a send to its acknowledgement; the largest p99 of any worker and channel type. The
      wait for a free sender is not included (see client_unsent_ratio)
    source: load.json
  - name: client_p99_vs_servers
    title: ratio of client to server send latency (p99)
    unit: "ratio"
    scope: cluster
    meaning: client_latency_p99 / send_server_latency_p99
    source: load.json, metrics/
    over: [client_latency_p99, send_server_latency_p99]
  - name: client_receive_p99
    title: delivery latency at the clients (p99)
    unit: "s"
    scope: cluster
    meaning: Time from the acknowledgement of a send until the checked receiver has the message
    source: load.json
  - name: client_unsent_ratio
    title: share of the offered messages that were never sent
    unit: "share"
    scope: cluster
    meaning: Messages that were due but still waited for a free sender when the run ended
    source: load.json
  - name: sends_in_servers_per_channel
    title: messages in the servers per channel
    unit: "count"
    scope: cluster
    meaning: >-
      sent_rate times send_server_latency_mean (Little's law), divided by the channels of the load
    source: status.jsonl, metrics/
  - name: connect_error_ratio
    title: share of failed connection attempts
    unit: "share"
    scope: cluster
    meaning: Share of the workers' attempts to connect a user that failed, before and in the window
    source: load.json
  - name: workers_lost
    title: lost workers of the load generator
    unit: "string"
    scope: cluster
    meaning: Workers that died or did not answer at the end of the run, with their hosts; or "none"
    source: load.json
  - name: slowest_worker
    title: slowest worker of the load generator
    unit: "string"
    scope: cluster
    meaning: Of several workers, the one with the highest mean send latency, and its host
    source: load.json
  - name: slowest_worker_latency_mean
    title: send latency at the slowest worker (mean)
    unit: "s"
    scope: cluster
    meaning: The highest client_latency_mean of several workers
    source: load.json
  - name: send_cycle_time
    title: time per message at the simulator's in-flight limit
    unit: "s"
    scope: cluster
    meaning: >-
      in_flight_limit / attempted_rate: how long a message may take before the simulator's limit
      slows down the load; client_latency_mean where that is measured
    source: status.jsonl
  - name: cycle_share_outside_servers
    title: share of the send latency outside the servers
    unit: "share"
    scope: cluster
    meaning: >-
      1 - send_server_latency_mean / send_cycle_time. Known only if the simulator could not keep up
      or measures its own latency. With several workers, the slowest one is used
    source: status.jsonl, metrics/
  - name: in_flight_limit_binds
    title: an in-flight limit that is too low for the offered rate
    unit: "bool"
    scope: cluster
    meaning: >-
      The simulator could not keep up, and its limit would be too low even with idle servers
      (offered_rate x 0.05 s > in_flight_limit)
    source: status.jsonl
  - name: sim_cpu_cores
    title: CPU usage of the simulator
    unit: "cores"
    scope: cluster
    meaning: Mean CPU usage of the simulator in the window
    source: resources.jsonl, docker-stats.jsonl
  - name: sim_cpu_of_limit
    title: used share of the simulator's CPU limit
    unit: "share"
    scope: cluster
    meaning: sim_cpu_cores / limit
    source: resources.jsonl, docker-stats.jsonl
  - name: sim_throttled_ratio
    title: share of the CPU periods in which the simulator was throttled
    unit: "share"
    scope: cluster
    meaning: Throttled periods / periods of the simulator in the window
    source: resources.jsonl
  - name: active_users_changes
    title: changes in the number of active users
    unit: "count"
    scope: cluster
    meaning: How often active_users changed in the window
    source: status.jsonl

  # node
  - name: node_unreachable
    title: a node that did not answer
    unit: "bool"
    scope: node
    meaning: The node did not answer health checks or scrapes in the window
    source: health.jsonl, metrics/
  - name: node_unreachable_seconds
    title: time in which a node did not answer
    unit: "s"
    scope: both
    meaning: >-
      Time in the window in which healthz failed; cluster: max
    source: health.jsonl
  - name: node_unreachable_ratio
    title: share of the health checks that a node did not answer
    unit: "share"
    scope: both
    meaning: >-
      Failed checks divided by all health checks of the node in the window; cluster: max
    source: health.jsonl
  - name: node_unreachable_at_end
    title: a node that did not answer at the end
    unit: "bool"
    scope: node
    meaning: The node did not answer the last probe or scrape
    source: health.jsonl, metrics/
  - name: node_frozen
    title: a node that stalls
    unit: "bool"
    scope: node
    meaning: >-
      The process exists, but does nothing: it is paused, uses no CPU, or health checks stall while
      its peers answer
    source: health.jsonl, resources.jsonl, docker-stats.jsonl
  - name: node_healthz_p99_ms
    title: health-check latency (p99)
    unit: "ms"
    scope: node
    meaning: Latency of /healthz in the window, p99
    source: health.jsonl
  - name: node_paused
    title: a paused node
    unit: "bool"
    scope: node
    meaning: The container was seen paused
    source: resources.jsonl, events.jsonl
  - name: node_standstill_ratio
    title: share of the samples in which a node used no CPU while a peer worked
    unit: "share"
    scope: node
    meaning: >-
      Share of samples in the window in which the node used less than 0.5 % of a core, while a peer
      used more than 5 %
    source: resources.jsonl, docker-stats.jsonl
  - name: node_down_throughout
    title: a node that was down during the whole measurement
    unit: "bool"
    scope: node
    meaning: Requests to the node failed, and no answer or running process of it was seen in the window
    source: health.jsonl, metrics/, resources.jsonl, docker-stats.jsonl
  - name: node_stopped_at_end
    title: a node that was stopped at the end
    unit: "bool"
    scope: node
    meaning: The node's container or process was not running in the last sample
    source: resources.jsonl
  - name: node_recent_start
    title: uptime of a recently started node
    unit: "s"
    scope: both
    meaning: How long before the window a node of an attached cluster started; 0 if that was over five minutes
    source: metrics/
  - name: node_restarted_before
    title: a node that restarted shortly before the measurement
    unit: "bool"
    scope: node
    meaning: The node started recently, and it had answered before or its peers are over a minute older
    source: metrics/, health.jsonl
  - name: node_restarts
    title: restarts of a node
    unit: "count"
    scope: node
    meaning: Starts of the process in the window, according to the source that saw most of them
    source: metrics/, health.jsonl, resources.jsonl, events.jsonl, logs/
  - name: node_restarted
    title: a node that restarted
    unit: "bool"
    scope: node
    meaning: >-
      The process started again in the window, according to its start time, container or
      log
    source: metrics/, health.jsonl, resources.jsonl, logs/
  - name: node_oom_killed
    title: an out-of-memory kill of a node
    unit: "bool"
    scope: node
    meaning: The container was OOM-killed, in the window or after it
    source: resources.jsonl, events.jsonl
  - name: node_exited
    title: a node that exited
    unit: "bool"
    scope: node
    meaning: The container was exited, dead or missing in the window
    source: resources.jsonl, events.jsonl
  - name: node_exited_after
    title: a node that exited just after the measurement
    unit: "bool"
    scope: node
    meaning: The container exited after the window, while evidence was still collected
    source: events.jsonl, resources.jsonl
  - name: nodes_unreachable
    title: nodes that did not answer
    unit: "count"
    scope: cluster
    meaning: Nodes with node_unreachable
    source: health.jsonl, metrics/
  - name: nodes_frozen
    title: nodes that stalled
    unit: "count"
    scope: cluster
    meaning: Nodes with node_frozen
    source: health.jsonl, resources.jsonl
  - name: nodes_restarted
    title: nodes that restarted
    unit: "count"
    scope: cluster
    meaning: Nodes with node_restarted
    source: metrics/, health.jsonl, resources.jsonl, logs/
  - name: peers_reporting_failures
    title: peers that report failures of a node
    unit: "count"
    scope: node
    meaning: >-
      Other nodes whose logs or counters report failures of this node: at least 2, and at least a
      quarter of all that they report
    source: logs/, metrics/
  - name: peer_reported_failure_share
    title: share of the failures reported by peers that concern one node
    unit: "share"
    scope: node
    meaning: Failures of this node as reported by its peers, divided by those of all nodes
    source: logs/, metrics/
  - name: answered_by_others
    title: scrapes of a node that another node answered
    unit: "count"
    scope: both
    meaning: >-
      Scrapes at the node's address that another node answered, as their node id shows; cluster: sum
    source: metrics/
  - name: link_failure_suspected
    title: a failed link between two nodes
    unit: "bool"
    scope: node
    meaning: >-
      This node and one other report failures of each other, and no other node is involved. Needs
      three nodes or more
    source: logs/, metrics/
  - name: push_rpc_latency_to_mean
    title: mean latency of delivery pushes to a node
    unit: "s"
    scope: node
    meaning: Mean latency of calls from other nodes that deliver messages to this node
    source: metrics/
  - name: push_rpc_latency_to_vs_others
    title: latency of delivery pushes to a node relative to the other nodes
    unit: "ratio"
    scope: node
    meaning: push_rpc_latency_to_mean divided by the median of the other nodes
    source: metrics/
    beside: push_rpc_latency_to_mean
    best: true
  - name: connections_after
    title: client connections at the end
    unit: "count"
    scope: both
    meaning: >-
      gateway_connections_active at the end; cluster: sum over nodes that answered
    source: metrics/
  - name: connections_lost
    title: lost client connections
    unit: "count"
    scope: both
    meaning: >-
      Active connections at the start minus the lowest number in the window; cluster: sum
    source: metrics/
  - name: connections_lost_ratio
    title: share of the client connections that were lost
    unit: "share"
    scope: node
    meaning: connections_lost divided by the connections at the start
    source: metrics/
  - name: name_lookups_failed
    title: failed name lookups
    unit: "count"
    scope: both
    meaning: >-
      Log lines in the window about a peer whose name could not be resolved; cluster: sum
    source: logs/
    lines: [name lookup failed]
  - name: session_errors_logged
    title: logged session errors
    unit: "count"
    scope: both
    meaning: >-
      gateway session_error lines in the window; cluster: sum
    source: logs/
    lines: [gateway.session_error]

  # send
  - name: sendack_errors
    title: sends that the servers answered with an error
    unit: "count"
    scope: both
    meaning: >-
      Sendacks with class other than none in the window, plus sends_refused; cluster: sum
    source: metrics/
    from: {value: growth, family: wukongim_gateway_sendacks_total, without: {class: none}, plus: sends_refused}
  - name: sends_refused
    title: sends refused because the gateway's queue was full
    unit: "count"
    scope: both
    meaning: >-
      Sends that the gateway did not admit to its send queue in the window. Current servers answer them with reason 30
      (ReasonSystemBusy), and older ones close the connection; cluster: sum
    source: metrics/
  - name: sendack_error_ratio
    title: share of the sends that the servers answered with an error
    unit: "share"
    scope: both
    meaning: >-
      sendack_errors divided by all sendacks; cluster: all nodes together
    source: metrics/
    over: [sendack_errors, sendacks]
  - name: sendack_error_class
    title: most frequent send error in the servers
    unit: "string"
    scope: node
    meaning: Most frequent error class of sendacks, "none" without errors
    source: metrics/
  - name: append_errors_backpressured
    title: appends refused by backpressure
    unit: "count"
    scope: both
    meaning: >-
      Appends that failed as backpressured or too_many_channels; cluster: sum
    source: metrics/
    from:
      value: growth
      family: wukongim_message_append_errors_total
      labels: {class: [backpressured, too_many_channels]}
  - name: send_server_latency_p99
    title: send latency in the servers (p99)
    unit: "s"
    scope: both
    meaning: >-
      Server-side latency of a SEND, p99. WuKongIM measures the wait for a worker and the handling
      separately. This is the larger p99 of the two, which is a lower bound for the total. Cluster:
      all nodes together
    source: metrics/
    from:
      value: p99
      family: wukongim_gateway_frame_handle_duration_seconds
      labels: {frame_type: SEND}
      behind: wukongim_gateway_async_send_dispatch_wait_duration_seconds
  - name: send_server_latency_mean
    title: mean send latency in the servers
    unit: "s"
    scope: both
    meaning: >-
      Mean duration of a SEND in the servers: the wait for a worker plus the handling
    source: metrics/
    from:
      value: mean
      family: wukongim_gateway_frame_handle_duration_seconds
      labels: {frame_type: SEND}
      behind: wukongim_gateway_async_send_dispatch_wait_duration_seconds
  - name: sends_slow_share
    title: share of the sends that took longer than 0.25 s inside the servers
    unit: "share"
    scope: both
    meaning: >-
      Share of sends that took longer than 0.25 s, either in their handling or in the wait before
      it, whichever is larger
    source: metrics/
    from:
      value: slow
      family: wukongim_gateway_frame_handle_duration_seconds
      labels: {frame_type: SEND}
      behind: wukongim_gateway_async_send_dispatch_wait_duration_seconds
  - name: dispatch_wait_mean
    title: mean wait for a gateway worker
    unit: "s"
    scope: both
    meaning: Mean time that a SEND waits for a worker of the gateway
    source: metrics/
    from: {value: mean, family: wukongim_gateway_async_send_dispatch_wait_duration_seconds}
  - name: append_mean
    title: mean append latency
    unit: "s"
    scope: both
    meaning: Mean duration of an append in the channel runtime
    source: metrics/
    from: {value: mean, family: wukongim_channelv2_append_duration_seconds}
  - name: quorum_wait_mean
    title: mean wait of an append for its followers
    unit: "s"
    scope: both
    meaning: Mean time that an append waits for followers after the local store
    source: metrics/
  - name: quorum_wait_share
    title: share of the append time spent waiting for followers
    unit: "share"
    scope: both
    meaning: quorum_wait_mean / append_mean
    source: metrics/
    over: [quorum_wait_mean, append_mean]
  - name: append_pool_wait_mean
    title: mean wait of an append for a store worker
    unit: "s"
    scope: both
    meaning: Mean time that an append waits in the queue of the store workers
    source: metrics/
    from:
      value: mean
      family: wukongim_runtime_pool_wait_duration_seconds
      labels: {component: channel, pool: channelv2-store-append}
  - name: append_pool_wait_share
    title: share of the append time spent waiting for a store worker
    unit: "share"
    scope: both
    meaning: append_pool_wait_mean / append_mean
    source: metrics/
    over: [append_pool_wait_mean, append_mean]
  - name: local_store_mean
    title: mean latency of the leader's local store
    unit: "s"
    scope: both
    meaning: Mean duration of a quorum commit in the leader's own queue and store (sampled)
    source: metrics/
    from:
      value: mean
      family: wukongim_channelv2_replication_stage_duration_seconds
      labels: {stage: quorum_local_end_to_end}
  - name: peer_exchange_mean
    title: mean latency of a replication request
    unit: "s"
    scope: both
    meaning: Mean duration of a replication request to a follower, with its answer (sampled)
    source: metrics/
    from:
      value: mean
      family: wukongim_channelv2_replication_stage_duration_seconds
      labels: {stage: peer_foreground_end_to_end}
  - name: peer_exchange_errors
    title: failed replication requests
    unit: "count"
    scope: both
    meaning: >-
      Failed replication requests to followers (sampled); cluster: sum
    source: metrics/
    from:
      value: counted
      family: wukongim_channelv2_replication_stage_duration_seconds
      labels:
        stage:
          - peer_foreground_end_to_end
          - peer_foreground_exchange
          - peer_foreground_queue
          - peer_background_end_to_end
          - peer_background_exchange
          - peer_background_queue
      without: {result: ok}
  - name: append_vs_peers
    title: append latency of a node relative to its peers
    unit: "ratio"
    scope: node
    meaning: >-
      append_mean divided by the median of the other nodes
    source: metrics/
    beside: append_mean
  - name: sends_missing_vs_peers
    title: share of a node's sends that are missing compared with its peers
    unit: "share"
    scope: node
    meaning: >-
      1 - sends per connection of this node divided by the median of the other nodes: 0 is normal;
      near 1, its clients can't reach it
    source: metrics/
  - name: effect_pool_busy
    title: utilization of the busiest effect pool
    unit: "share"
    scope: both
    meaning: >-
      Utilization of the busiest worker pool for the effects of appends; cluster: max
    source: metrics/
  - name: append_handoff_fill
    title: fill level of the post-commit handoff
    unit: "share"
    scope: both
    meaning: >-
      Highest queue depth divided by capacity after a commit (post-commit handoff or writer
      admission); cluster: max
    source: metrics/
    from:
      value: highest
      family: wukongim_channelappend_post_commit_handoff_depth
      over: wukongim_channelappend_post_commit_handoff_capacity
      cluster: max
  - name: worker_saturation
    title: utilization of the busiest worker pool
    unit: "share"
    scope: both
    meaning: >-
      Utilization of the busiest worker pool: task seconds / (workers x window); cluster: max
    source: metrics/
  - name: activation_rejected
    title: rejected channel activations
    unit: "count"
    scope: both
    meaning: >-
      Channel activations rejected in the window because of the limit on loaded channels; cluster: sum
    source: metrics/
    from: {value: growth, family: wukongim_channelv2_activation_rejected_total, labels: {reason: max_channels}}
  - name: storage_commit_mean
    title: mean disk commit latency
    unit: "s"
    scope: both
    meaning: Mean time in which a batch of commits is written to disk
    source: metrics/
    from:
      value: mean
      family: wukongim_storage_commit_batch_duration_seconds
      labels: {stage: commit}
  - name: storage_collect_mean
    title: mean time to collect a commit batch
    unit: "s"
    scope: both
    meaning: Mean time from the first request of a batch until the batch is written
    source: metrics/
    from:
      value: mean
      family: wukongim_storage_commit_batch_duration_seconds
      labels: {stage: collect}
  - name: storage_errors
    title: failed commits
    unit: "count"
    scope: both
    meaning: >-
      Commit requests with a result other than ok; cluster: sum
    source: metrics/
    from:
      value: counted
      family: wukongim_storage_commit_request_duration_seconds
      without: {result: ok}
  - name: storage_commit_vs_peers
    title: commit latency of a node relative to its peers
    unit: "ratio"
    scope: node
    meaning: >-
      storage_commit_mean divided by that of the fastest other node
    source: metrics/
    beside: storage_commit_mean
    best: true

  # slot and controller
  - name: controller_queue_fill
    title: fill level of the controller's Raft queue
    unit: "share"
    scope: both
    meaning: >-
      Depth of the controller's Raft queue divided by its capacity; cluster: max
    source: metrics/
    from:
      value: highest
      family: wukongim_controller_raft_step_queue_depth
      over: wukongim_controller_raft_step_queue_capacity
      cluster: max
  - name: raft_leader_lost_logged
    title: logged losses of a Raft leader
    unit: "count"
    scope: both
    meaning: >-
      Log lines of Raft in the window about a lost leader, an election or a lost quorum; cluster:
      sum
    source: logs/
    lines:
      - lost leader
      - became candidate
      - quorum is not active
      - became leader
      - is starting a new election

  # transport
  - name: rpc_errors
    title: failed RPCs between nodes
    unit: "count"
    scope: both
    meaning: >-
      Failed calls between nodes in the window; cluster: sum
    source: metrics/
    from: {value: growth, family: wukongim_transport_rpc_total, without: {result: ok}}

  # delivery
  - name: push_errors
    title: failed delivery pushes
    unit: "count"
    scope: both
    meaning: >-
      Failed calls that deliver messages to another node; cluster: sum
    source: metrics/
    from: {value: growth, family: wukongim_delivery_push_rpc_total, without: {result: ok}}
  - name: push_errors_to
    title: failed delivery pushes to a node
    unit: "count"
    scope: node
    meaning: Failed calls from other nodes that deliver messages to this node
    source: metrics/
  - name: push_error_share_to
    title: share of the failed delivery pushes that went to one node
    unit: "share"
    scope: node
    meaning: push_errors_to divided by the failed deliveries to all nodes
    source: metrics/
  - name: sendacks
    title: answered sends
    unit: "count"
    scope: both
    meaning: >-
      Sends that a gateway answered in the window, with or without an error; cluster: sum
    source: metrics/
    from: {value: growth, family: wukongim_gateway_sendacks_total, plus: sends_refused}
  - name: sendack_rate
    title: rate of answered sends
    unit: "1/s"
    scope: cluster
    meaning: >-
      Sends per second that the gateways answered
    source: metrics/
    over: [sendacks, window_seconds]
  - name: deliveries_per_message
    title: deliveries per message
    unit: "ratio"
    scope: both
    meaning: >-
      Messages that gateways wrote to a receiver, per acknowledged send; cluster: sum
    source: metrics/
    from: {value: growth, family: wukongim_gateway_messages_delivered_total, per_message: true}
  - name: deliveries_lost_ratio
    title: lost deliveries
    unit: "share"
    scope: cluster
    meaning: >-
      Share of the expected deliveries that never reached their receivers; 0 if all missing
      deliveries may still be in flight
    source: metrics/
  - name: deliveries_repeated_ratio
    title: duplicate deliveries
    unit: "share"
    scope: cluster
    meaning: >-
      Extra deliveries as a share of the expected deliveries; 0 if they may have been in flight at
      the start
    source: metrics/
  - name: step_of_loss
    title: step with the most lost deliveries
    unit: "text"
    scope: cluster
    meaning: >-
      The step that the most deliveries did not get to: handed, recipients, bound, written, received, or none
    source: metrics/
  - name: users_without_route
    title: connected users without a presence route
    unit: "count"
    scope: cluster
    meaning: >-
      Gateway connections minus new connections and presence routes, summed over all nodes; the
      maximum of all scrapes
    source: metrics/
  - name: users_without_route_ratio
    title: share of the connected users without a presence route
    unit: "share"
    scope: cluster
    meaning: >-
      Users without a presence route, as a share of the connections
    source: metrics/
  - name: routes_explain_loss
    title: missing presence routes that explain the lost deliveries
    unit: "bool"
    scope: cluster
    meaning: >-
      Users lack a presence route, and no deliveries are lost at another step or beyond twice their share
    source: metrics/
  - name: routes_awaited
    title: missing presence routes that delayed the measurement
    unit: "count"
    scope: cluster
    meaning: >-
      Connected users who had no presence route after the warm-up, which delayed the measurement
    source: window.json
  - name: settling_seconds
    title: wait for stable slot leaders
    unit: "s"
    scope: cluster
    meaning: >-
      How long the load waited, after the nodes were ready, for the leaders of the slots to stop moving
    source: fingerprint.json
  - name: unsettled
    title: reason why the cluster was not stable
    unit: "text"
    scope: cluster
    meaning: Why the load started before the slot leaders were known to be stable; otherwise "none"
    source: fingerprint.json
  - name: delivery_batch_mean
    title: mean duration of a delivery batch
    unit: "s"
    scope: both
    meaning: >-
      Mean time that a worker needs to deliver a message to a batch of its receivers
    source: metrics/
    from: {value: mean, family: wukongim_delivery_recipient_worker_process_duration_seconds}
  - name: delivery_backlog
    title: queued delivery batches
    unit: "count"
    scope: both
    meaning: >-
      Batches that waited for a delivery worker at the end of the window; cluster: max
    source: metrics/
    from: {value: last, family: wukongim_delivery_recipient_worker_queue_depth, cluster: max}
  - name: delivery_delay
    title: mean time from commit to receiver
    unit: "s"
    scope: both
    meaning: >-
      Mean duration of a delivery batch, with its wait in the queue by Little's law; cluster: max
    source: metrics/
  - name: traced_delivery_time
    title: delivery latency in traces
    unit: "s"
    scope: cluster
    meaning: >-
      Mean time from storing a message until the nodes of its receivers have it, in the execution
      traces after the window, without the slowest 2 %
    source: traces/
  - name: deliveries_unacknowledged_ratio
    title: deliveries that no receiver acknowledged
    unit: "share"
    scope: both
    meaning: >-
      Deliveries that waited for their acknowledgement in both of the last two scrapes, as a share of those in the
      window; cluster: max
    source: metrics/
  - name: recipient_queue_fill
    title: fill level of the recipient workers' queue
    unit: "share"
    scope: both
    meaning: >-
      Highest depth of the recipient workers' queue divided by its capacity; cluster: max
    source: metrics/
    from:
      value: highest
      family: wukongim_delivery_recipient_worker_queue_depth
      over: wukongim_delivery_recipient_worker_queue_capacity
      cluster: max
  - name: presence_lookup_failures
    title: failed presence look-ups
    unit: "count"
    scope: both
    meaning: >-
      Presence endpoint lookups with an outcome other than ok; cluster: sum
    source: metrics/
    from:
      value: growth
      family: wukongim_presence_endpoint_lookup_total
      without: {outcome: [ok, success]}
  - name: incomplete_deliveries_logged
    title: logged incomplete delivery plans
    unit: "count"
    scope: both
    meaning: >-
      delivery plan_incomplete lines in the window; cluster: sum
    source: logs/
    lines: [delivery.plan_incomplete]

  # the verifying client
  - name: lost_messages
    title: lost acknowledged messages
    unit: "count"
    scope: cluster
    meaning: >-
      Acknowledged messages that no node returns, although a later message of the channel can be read
    source: client/history.jsonl
  - name: messages_stored_twice
    title: messages stored twice
    unit: "count"
    scope: cluster
    meaning: >-
      Messages that one read of a channel returns more than once
    source: client/history.jsonl
  - name: divergent_messages
    title: messages on which the nodes disagree
    unit: "count"
    scope: cluster
    meaning: >-
      Messages that differ between the final reads of a channel from two nodes
    source: client/history.jsonl
  - name: sequence_conflicts
    title: conflicting sequence numbers
    unit: "count"
    scope: cluster
    meaning: >-
      Messages that share a sequence number with another message, or that were reported with two numbers
    source: client/history.jsonl
  - name: wrong_receivers
    title: deliveries to the wrong receiver
    unit: "count"
    scope: cluster
    meaning: >-
      Deliveries to users who never were members of the channel, and messages stored in another channel
    source: client/history.jsonl
  - name: wrong_payloads
    title: wrong payloads
    unit: "count"
    scope: cluster
    meaning: >-
      Deliveries and stored messages whose payload, sender or channel is not what was sent
    source: client/history.jsonl
  - name: membership_violations
    title: deliveries that ignore a membership change
    unit: "count"
    scope: cluster
    meaning: >-
      Deliveries to removed members, and deliveries that new members did not get, after the change had completed
    source: client/history.jsonl
  - name: reordered_messages
    title: messages out of order
    unit: "count"
    scope: cluster
    meaning: >-
      Deliveries, stored messages and acknowledgements that are not in the order of their channel, except for live
      deliveries during a fault
    source: client/history.jsonl
  - name: duplicate_deliveries
    title: duplicate deliveries at the client
    unit: "count"
    scope: cluster
    meaning: >-
      Deliveries of a message that the connection had received already, except during a fault
    source: client/history.jsonl
  - name: missing_deliveries
    title: missing deliveries outside of faults
    unit: "count"
    scope: cluster
    meaning: >-
      Acknowledged messages that never reached a member who stayed connected, except during a fault
    source: client/history.jsonl
  - name: unacknowledged_sends
    title: unacknowledged sends of the client
    unit: "count"
    scope: cluster
    meaning: >-
      Messages of the verifying client that were not acknowledged despite retries, except during a fault
    source: client/history.jsonl
  - name: stale_reads
    title: stale reads
    unit: "count"
    scope: cluster
    meaning: >-
      Acknowledged messages that a read of the history missed, but that appeared later
    source: client/history.jsonl

  # a requested fault
  - name: fault_took_effect
    title: a fault that took effect
    unit: "bool"
    scope: cluster
    meaning: >-
      Every injection of the requested fault was observed to work
    source: client/faults.jsonl
  - name: fault_problem
    title: problem with the fault
    unit: "string"
    scope: cluster
    meaning: >-
      Why the requested fault could not be injected or healed, or none
    source: client/faults.jsonl
  - name: node_stopped_by_fault
    title: a node that the fault stopped
    unit: "bool"
    scope: node
    meaning: >-
      The requested fault ended the process of this node
    source: client/faults.jsonl
  - name: send_recovery_seconds
    title: recovery time of sends
    unit: "s"
    scope: cluster
    meaning: >-
      Time from the start of the fault until the slowest channel's sends were acknowledged in time again; unknown if a
      channel did not recover
    source: client/history.jsonl
  - name: delivery_recovery_seconds
    title: recovery time of deliveries
    unit: "s"
    scope: cluster
    meaning: >-
      Time from the start of the fault until the slowest channel's messages reached all connected members in time
      again; unknown if a channel did not recover
    source: client/history.jsonl
  - name: send_share_of_recovery
    title: share of the outage in which sends failed
    unit: "share"
    scope: cluster
    meaning: >-
      The longest outage of sends, divided by the longest outage of sends or deliveries
    source: client/history.jsonl
  - name: unrecovered_channels
    title: channels that did not recover
    unit: "count"
    scope: cluster
    meaning: >-
      Channels whose sends and deliveries were not stable at the end of the run
    source: client/history.jsonl
  - name: channels_over_recovery_limit
    title: channels over the recovery limit
    unit: "count"
    scope: cluster
    meaning: >-
      Channels whose sends or deliveries had not recovered within the limit
    source: client/history.jsonl
  - name: late_before_fault_ratio
    title: late messages before the fault
    unit: "share"
    scope: cluster
    meaning: Share of the client's messages before the fault that were acknowledged or delivered late
    source: client/history.jsonl
  - name: affected_channels
    title: channels affected by the fault
    unit: "count"
    scope: cluster
    meaning: >-
      Channels with a late or failed send or delivery between the fault and the recovery
    source: client/history.jsonl
  - name: affected_users
    title: users affected by the fault
    unit: "count"
    scope: cluster
    meaning: >-
      Users with a late or failed send or delivery between the fault and the recovery
    source: client/history.jsonl
  - name: sends_late_in_fault
    title: late or failed sends during the fault
    unit: "count"
    scope: cluster
    meaning: >-
      Sends that were not acknowledged in time between the fault and the recovery
    source: client/history.jsonl
  - name: deliveries_missed_in_fault
    title: deliveries missed during the fault
    unit: "count"
    scope: cluster
    meaning: >-
      Live deliveries that connected users never received between the fault and the recovery
    source: client/history.jsonl
  - name: channels_with_dead_leader
    title: channels whose leader is down
    unit: "count"
    scope: cluster
    meaning: >-
      Channels that a running node could not read at the end of the run, because it could not connect to their leader
    source: client/history.jsonl
  - name: backpressure_logged
    title: logged sends that a channel refused
    unit: "count"
    scope: both
    meaning: >-
      Log lines in the window about a send that its channel refused as backpressured; cluster: sum
    source: logs/
    lines: [backpressured]

  # cold start
  - name: channel_metadata_created
    title: channels created during the measurement
    unit: "count"
    scope: both
    meaning: >-
      Channels that were created in the window by their first message; cluster: sum
    source: metrics/
    from: {value: growth, family: wukongim_channelv2_meta_created_total, labels: {result: created}}
  - name: channel_metadata_created_ratio
    title: share of the channels created during the measurement
    unit: "share"
    scope: cluster
    meaning: >-
      channel_metadata_created divided by the channels of the workload, or divided by all sends if
      these are unknown
    source: metrics/, status.jsonl
  - name: channel_create_mean
    title: mean channel creation time per send
    unit: "s"
    scope: both
    meaning: >-
      Time for creating channels in the window divided by all sends; a send to an existing channel
      needs none
    source: metrics/
  - name: channel_metadata_create_p99
    title: channel creation latency (p99)
    unit: "s"
    scope: both
    meaning: Time in which a channel is created, with all waits, p99
    source: metrics/
    from: {value: p99, family: wukongim_channelv2_append_stage_duration_seconds, labels: {stage: meta_create_write}}
  - name: pull_hint_errors
    title: failed pull hints
    unit: "count"
    scope: both
    meaning: >-
      Pull hints that failed; cluster: sum
    source: metrics/
    from:
      value: growth
      family: wukongim_channelv2_pull_hint_total
      labels: {result: [err, error]}

  # cpu and host
  - name: node_cpu_cores
    title: CPU usage of the nodes
    unit: "cores"
    scope: both
    meaning: >-
      Mean CPU usage of the node in the window; cluster: sum
    source: metrics/, resources.jsonl, docker-stats.jsonl
  - name: node_cpu_max_cores
    title: peak CPU usage of a node
    unit: "cores"
    scope: both
    meaning: >-
      Highest CPU usage of the node in any sample; cluster: max
    source: resources.jsonl, docker-stats.jsonl
  - name: node_cpu_limit_cores
    title: CPU limit of a node
    unit: "cores"
    scope: node
    meaning: CPU quota of the node; without a quota, the host's cores
    source: resources.jsonl, compose-config.yml
  - name: node_cpu_of_limit
    title: used share of a node's CPU limit
    unit: "share"
    scope: both
    meaning: >-
      node_cpu_cores / limit; cluster: max
    source: resources.jsonl
  - name: node_throttled_ratio
    title: share of the CPU periods in which a node was throttled
    unit: "share"
    scope: both
    meaning: >-
      Throttled periods / periods of the node in the window; cluster: max
    source: resources.jsonl
  - name: node_gc_headroom
    title: share of the heap that is allocated between two garbage collections
    unit: "share"
    scope: both
    meaning: >-
      Bytes allocated between two garbage collections divided by the heap in use. About 0.5 by
      default (GOGC=100); near 0 if the heap is close to the memory limit
    source: metrics/
  - name: node_descriptors_used
    title: used share of a node's file descriptors
    unit: "share"
    scope: both
    meaning: Highest number of open descriptors divided by their limit
    source: metrics/, resources.jsonl
  - name: node_gc_cpu_share
    title: share of the CPU spent on garbage collection
    unit: "share"
    scope: both
    meaning: >-
      Garbage collector's share of the samples in the CPU profile; cluster: max
    source: pprof/
  - name: host_ncpu
    title: CPUs of the host
    unit: "count"
    scope: cluster
    meaning: >-
      Logical CPUs of the host; if not recorded, the processors that the Go runtime of a node sees
    source: host.jsonl, fingerprint.json, go_memstats_mcache_inuse_bytes
  - name: host_cpu_busy
    title: CPU utilization of the host
    unit: "share"
    scope: cluster
    meaning: Mean CPU usage of the busiest host in the window
    source: host.jsonl
  - name: host_cpu_steal
    title: share of the host's CPU taken by the hypervisor
    unit: "share"
    scope: cluster
    meaning: Mean share of CPU time that the hypervisor took from the host (worst host)
    source: host.jsonl
  - name: containers_cpu_of_host
    title: share of the host's CPU used by the nodes and the simulator
    unit: "share"
    scope: cluster
    meaning: CPU usage of nodes and simulator on a host divided by its cores (worst host)
    source: resources.jsonl, host.jsonl
  - name: foreign_cpu_cores
    title: CPU used by background load
    unit: "cores"
    scope: cluster
    meaning: CPU usage of the host without nodes, simulator and collector (worst host)
    source: host.jsonl, resources.jsonl
  - name: foreign_cpu_of_host
    title: share of the host's CPU used by background load
    unit: "share"
    scope: cluster
    meaning: foreign_cpu_cores divided by the cores of that host
    source: host.jsonl, resources.jsonl
  - name: other_programs
    title: programs that cause background load
    unit: "string"
    scope: cluster
    meaning: >-
      The three programs with the highest CPU usage on the busiest host, in cores; "none" below 0.05
      cores
    source: host.jsonl
  - name: node_cpu_wait_share
    title: share of the time that a node's threads wait for a CPU
    unit: "share"
    scope: both
    meaning: >-
      Time in which the node's threads were ready to run but had no CPU, divided by that time plus
      their CPU time; cluster: max
    source: resources.jsonl
  - name: busiest_host
    title: busiest host
    unit: "string"
    scope: cluster
    meaning: Name of the host of host_cpu_busy; unknown if there is only one host
    source: host.jsonl
  - name: hosts_lost
    title: hosts whose evidence was lost
    unit: "string"
    scope: cluster
    meaning: Hosts without evidence, or whose collector died; otherwise "none"
    source: manifest.json
  - name: node_host_silent
    title: a node whose host became unreachable
    unit: "bool"
    scope: node
    meaning: The node's host became unreachable during the run, and stayed so until after the end
    source: manifest.json
  - name: metrics_since_start
    title: metrics that cover the nodes' whole uptime
    unit: "bool"
    scope: cluster
    meaning: There is only a scrape from after the window, so the nodes' metrics include the time before it
    source: metrics/
  - name: clock_step
    title: clock jump during the run
    unit: "s"
    scope: cluster
    meaning: >-
      How much a host's clock was adjusted during the run (worst host); 0 if normal drift explains
      the difference
    source: clocks.json
  - name: clock_step_host
    title: host whose clock jumped
    unit: "string"
    scope: cluster
    meaning: The host of clock_step; "none" if no clock was adjusted
    source: clocks.json
  - name: disk_free_ratio
    title: free share of the disk
    unit: "share"
    scope: cluster
    meaning: Free share of the fullest disk
    source: host.jsonl
  - name: collector_cpu_ratio
    title: CPU usage of the collector
    unit: "ratio"
    scope: cluster
    meaning: Mean CPU usage of the collector, in cores
    source: window.json, host.jsonl

  # logs
  - name: send_failed_logged
    title: logged failed sends
    unit: "count"
    scope: both
    meaning: >-
      send_failed lines in the window; cluster: sum
    source: logs/
    lines: [gateway.send_failed]
  - name: corrupt_state_logged
    title: logged corrupt states
    unit: "count"
    scope: both
    meaning: >-
      Log lines in the window with "corrupt state"; cluster: sum
    source: logs/
    lines: [corrupt state]
  - name: disk_full_logged
    title: logged disk failures
    unit: "count"
    scope: both
    meaning: >-
      Log lines in the window about a full disk or I/O errors; cluster: sum
    source: logs/
    lines: [disk failure, no space left on device]

  # profiles

  # history
  - name: mode_accumulated
    title: data of earlier runs
    unit: "bool"
    scope: cluster
    meaning: >-
      The run started with existing data, as measured before the start (plain bundles: according to
      its mode)
    source: fingerprint.json, env.txt
  - name: clean_twin_passed
    title: a successful run with clean data
    unit: "bool"
    scope: cluster
    meaning: The same run with clean data passed
    source: references/clean-twin.json
  - name: baseline_passed
    title: a baseline that passed
    unit: "bool"
    scope: cluster
    meaning: The baseline passed
    source: references/baseline.json
  - name: is_baseline
    title: a run that is itself the baseline
    unit: "bool"
    scope: cluster
    meaning: This run is itself the baseline
    source: manifest.json
  - name: run_failed
    title: a failed run
    unit: "bool"
    scope: cluster
    meaning: >-
      There were failures, deliveries were lost or duplicated, less than 90 % of the offered
      messages were sent, or the workload never ran
    source: status.jsonl
  - name: onset_seen
    title: a problem with a known start
    unit: "bool"
    scope: cluster
    meaning: >-
      A problem started at a known time; since = its earliest sign, such as failures, lost nodes or
      connections
    source: the signals above

  # network
  - name: node_tcp_retransmit_ratio
    title: share of a node's TCP segments that were retransmitted
    unit: "share"
    scope: both
    meaning: >-
      Retransmitted segments divided by all sent TCP segments in the window; cluster: max
    source: resources.jsonl
  - name: sim_tcp_retransmit_ratio
    title: share of the simulator's TCP segments that were retransmitted
    unit: "share"
    scope: cluster
    meaning: Retransmitted segments divided by all sent TCP segments in the window
    source: resources.jsonl
  - name: peer_resets
    title: reset connections between a node and its peers
    unit: "count"
    scope: node
    meaning: >-
      TCP connections that were reset in the window, without those of the simulator. 0 unless the
      node is at one end of nearly all of them
    source: resources.jsonl
  - name: lone_retransmits
    title: retransmitted segments of a single node
    unit: "count"
    scope: node
    meaning: >-
      TCP segments that the node sent again in the window, if these are at least 10 times as many as
      those of all other nodes together, else 0
    source: resources.jsonl
  - name: peer_connects
    title: new connections from a node to its peers
    unit: "count"
    scope: node
    meaning: >-
      TCP connections that the node tried to open in the window, if it did so at least 5 times as
      often as all others together, else 0. Also 0 if the peers report that another node fails
    source: resources.jsonl
  - name: node_ports_used
    title: used share of the ephemeral ports of a node
    unit: "share"
    scope: both
    meaning: >-
      Highest number of TCP sockets, including TIME_WAIT, divided by the number of ephemeral ports.
      1 is the limit for connections to one destination; several destinations can exceed it.
      Cluster: max
    source: resources.jsonl
  - name: sim_ports_used
    title: used share of the ephemeral ports of the simulator
    unit: "share"
    scope: cluster
    meaning: >-
      Highest number of TCP sockets, including TIME_WAIT, divided by the number of ephemeral ports.
      1 is the limit for connections to one destination; several destinations can exceed it
    source: resources.jsonl
  - name: sim_descriptors_used
    title: used share of the simulator's file descriptors
    unit: "share"
    scope: cluster
    meaning: Highest number of open descriptors divided by their limit (soft RLIMIT_NOFILE)
    source: resources.jsonl

  # Go runtime
  - name: node_processors
    title: processors of the Go runtime
    unit: "count"
    scope: both
    meaning: >-
      GOMAXPROCS of the node, computed from its memory metrics; cluster: max
    source: metrics/
  - name: node_processors_per_cpu
    title: GOMAXPROCS per available CPU
    unit: "ratio"
    scope: both
    meaning: >-
      GOMAXPROCS divided by the CPU limit (at least one CPU); cluster: max
    source: metrics/, resources.jsonl, compose-config.yml
  - name: read_only_logged
    title: logged read-only file system errors
    unit: "count"
    scope: both
    meaning: >-
      Log lines in the window about a read-only file system; cluster: sum
    source: logs/
    lines: [read-only file system]
  - name: quorum_wait_vs_peers
    title: wait for followers relative to the other nodes
    unit: "ratio"
    scope: node
    meaning: Mean wait for followers divided by the median of the other nodes
    source: metrics/
    beside: quorum_wait_mean
  - name: storage_device_share
    title: share of the commit latency spent on the disk
    unit: "share"
    scope: both
    meaning: >-
      Time of a write and a flush on the disk, as counted by the kernel, divided by the mean time of
      a commit; cluster: max
    source: host.jsonl, metrics/
  - name: appends_rate
    title: append rate
    unit: "1/s"
    scope: both
    meaning: >-
      Appends per second that the node handled as leader; cluster: sum
    source: metrics/
  - name: appends_vs_peers
    title: append rate of a node relative to its peers
    unit: "ratio"
    scope: node
    meaning: appends_rate divided by the median of the other nodes
    source: metrics/
    beside: appends_rate
  - name: store_workers
    title: store workers
    unit: "count"
    scope: both
    meaning: >-
      Number of workers that store appends; cluster: max
    source: metrics/
  - name: store_workers_busy
    title: utilization of the store workers
    unit: "share"
    scope: both
    meaning: >-
      Utilization of the workers that store appends; cluster: max
    source: metrics/
  - name: store_task_mean
    title: mean duration of a store task
    unit: "s"
    scope: both
    meaning: >-
      Mean duration of a store worker's task, including the wait for followers; cluster: max
    source: metrics/
  - name: push_rpc_latency_mean
    title: mean latency of a push between nodes
    unit: "s"
    scope: both
    meaning: Mean duration of a call that delivers messages to another node; it needs no disk
    source: metrics/
    from: {value: mean, family: wukongim_delivery_push_rpc_duration_seconds}
  - name: commit_vs_push
    title: commit latency relative to push latency
    unit: "ratio"
    scope: both
    meaning: >-
      storage_commit_mean divided by push_rpc_latency_mean: a commit needs the disk, a push only CPU
      and network
    source: metrics/
    over: [storage_commit_mean, push_rpc_latency_mean]

  # cost per message: background load has little effect on these signals
  - name: cost_cpu
    title: CPU time of the nodes per message
    unit: "s"
    scope: both
    meaning: >-
      CPU time of the nodes per acknowledged send; cluster: sum
    source: metrics/
    from:
      value: growth
      family: process_cpu_seconds_total
      per_message: true
  - name: cost_allocations
    title: allocations per message
    unit: "count"
    scope: both
    meaning: >-
      Objects that the nodes allocated per acknowledged send; cluster: sum
    source: metrics/
    from:
      value: growth
      family: go_memstats_mallocs_total
      per_message: true
  - name: cost_allocated
    title: bytes allocated per message
    unit: "bytes"
    scope: both
    meaning: >-
      Bytes that the nodes allocated per acknowledged send; cluster: sum
    source: metrics/
    from:
      value: growth
      family: go_memstats_alloc_bytes_total
      per_message: true
  - name: cost_collections
    title: garbage collections per message
    unit: "count"
    scope: both
    meaning: >-
      Garbage collections of the nodes per acknowledged send; cluster: sum
    source: metrics/
    from:
      value: counted
      family: go_gc_duration_seconds
      per_message: true
  - name: cost_commits
    title: storage commits per message
    unit: "count"
    scope: both
    meaning: >-
      Batches written to disk per acknowledged send. This rises on a busy machine; cluster: sum
    source: metrics/
    from:
      value: counted
      family: wukongim_storage_commit_batch_duration_seconds
      labels: {stage: commit}
      per_message: true
  - name: cost_calls
    title: calls between nodes per message
    unit: "count"
    scope: both
    meaning: >-
      Calls between nodes per acknowledged send; cluster: sum
    source: metrics/
    from:
      value: growth
      family: wukongim_transport_rpc_total
      per_message: true
  - name: cost_written
    title: bytes written to disk per message
    unit: "bytes"
    scope: both
    meaning: >-
      Bytes that the nodes wrote to disk per sent message; cluster: sum
    source: resources.jsonl, status.jsonl
  - name: cost_sent
    title: bytes sent between nodes per message
    unit: "bytes"
    scope: both
    meaning: >-
      Bytes that the nodes sent to each other per acknowledged send; cluster: sum
    source: metrics/
    from:
      value: growth
      family: wukongim_transport_sent_bytes_total
      per_message: true

  # slow growth: windows of ten minutes or more; "none" when there is no significant growth
  - name: node_heap_growth
    title: growth of the heap
    unit: "string"
    scope: node
    meaning: >-
      How fast the heap grows, and when it reaches the memory limit; compares the minimums of eight
      parts of the window
    source: metrics/series/
  - name: node_data_growth
    title: growth of the data
    unit: "string"
    scope: node
    meaning: How fast the data on disk grows, and when the disk is full
    source: metrics/series/
  - name: node_descriptors_growth
    title: growth of open file descriptors
    unit: "string"
    scope: node
    meaning: How fast the number of open descriptors grows, and when it reaches the limit
    source: metrics/series/
  - name: node_goroutines_growth
    title: growth of the number of goroutines
    unit: "string"
    scope: node
    meaning: How fast the number of goroutines grows, and when it has doubled
    source: metrics/series/
  - name: node_queue_growth
    title: growth of the queues
    unit: "string"
    scope: node
    meaning: How fast the number of tasks that wait for a worker grows, and when it has doubled
    source: metrics/series/
  - name: node_cost_growth
    title: growth of the CPU time per send
    unit: "string"
    scope: node
    meaning: How fast the CPU time per send grows, and when it has doubled
    source: metrics/series/
  - name: live_heap_gain
    title: live heap growth in one function
    unit: "bytes"
    scope: both
    meaning: The most live memory that a function of the server gained on a node during the window
    source: pprof/
  - name: goroutines_gain
    title: goroutines added in one function
    unit: "count"
    scope: both
    meaning: The most goroutines that a function of the server gained on a node during the window
    source: pprof/
  - name: node_heap_holder
    title: functions that hold most of the new memory
    unit: "string"
    scope: node
    meaning: >-
      Functions with at least a fifth of the memory added between the heap profiles at start and end
    source: pprof/

  # WuKongIM's own gate
  - name: gate_hot_over_p95
    title: hot sends over their p95 limit
    unit: "share"
    scope: cluster
    meaning: >-
      Sends to a channel that the gate considers loaded, after the gate's warm-up; 0 if there were
      none
    source: gate/
  - name: gate_hot_over_p99
    title: hot sends over their p99 limit
    unit: "share"
    scope: cluster
    meaning: >-
      Sends to a channel that the gate considers loaded, after the gate's warm-up; 0 if there were
      none
    source: gate/
  - name: gate_hot_over_p999
    title: hot sends over their p99.9 limit
    unit: "share"
    scope: cluster
    meaning: >-
      Sends to a channel that the gate considers loaded, after the gate's warm-up; 0 if there were
      none
    source: gate/
  - name: gate_cold_over_p99
    title: cold sends over their p99 limit
    unit: "share"
    scope: cluster
    meaning: Sends that create or load their channel, after the gate's warm-up; 0 if there were none
    source: gate/
  - name: gate_cold_over_p999
    title: cold sends over their p99.9 limit
    unit: "share"
    scope: cluster
    meaning: Sends that create or load their channel, after the gate's warm-up; 0 if there were none
    source: gate/
  - name: gate_sync_over_p95
    title: conversation syncs over their p95 limit
    unit: "share"
    scope: cluster
    meaning: Syncs at a login, after the gate's warm-up; 0 if there were none
    source: gate/
  - name: gate_sync_over_p99
    title: conversation syncs over their p99 limit
    unit: "share"
    scope: cluster
    meaning: Syncs at a login, after the gate's warm-up; 0 if there were none
    source: gate/
  - name: gate_sync_over_p999
    title: conversation syncs over their p99.9 limit
    unit: "share"
    scope: cluster
    meaning: Syncs at a login, after the gate's warm-up; 0 if there were none
    source: gate/
  - name: gate_failed_operations
    title: failed syncs, creations and reloads of channels
    unit: "count"
    scope: cluster
    meaning: Failures other than message failures that make the gate fail
    source: gate/
  - name: gate_latency_breaches
    title: breaches of a latency limit during the run
    unit: "count"
    scope: cluster
    meaning: >-
      The gate checks its latency limits every 5 s against all measurements so far. One breach makes
      it fail
    source: gate/
  - name: gate_drained
    title: sends and queues drained after the load
    unit: "bool"
    scope: cluster
    meaning: >-
      Every send got its answer, and the servers' queues were no longer than at the start
    source: gate/
  - name: gate_passed
    title: the gate passed
    unit: "bool"
    scope: cluster
    meaning: The gate's own outcome is "clean"
    source: gate/
  - name: gate_lost_pace
    title: the gate's load generator fell behind
    unit: "bool"
    scope: cluster
    meaning: >-
      The gate's coordinator stopped because it could not assign sends to each worker within a
      second
    source: gate/
  - name: gate_time_outside_servers
    title: mean send latency outside the servers
    unit: "s"
    scope: cluster
    meaning: >-
      Mean latency of a send attempt at the gate's clients minus the mean latency in the servers
    source: gate/
  - name: gate_late_only_at_clients
    title: late sends that the servers handled in time
    unit: "share"
    scope: cluster
    meaning: >-
      Among the attempts that took over 1 s at the gate's clients, the share that took at most 1 s
      in the servers
    source: gate/
  - name: gate_creation_mean
    title: mean time to create a channel
    unit: "s"
    scope: cluster
    meaning: >-
      Mean over the sends that created a channel. Includes up to 500 ms for collecting a batch of
      creations
    source: metrics/
  - name: gate_hot_creating_share
    title: slow hot sends that created their channel
    unit: "share"
    scope: cluster
    meaning: >-
      Slow channel creations that cold sends do not explain, divided by the hot sends above their
      p99 limit
    source: gate/
  - name: gate_node_standstill
    title: time in which the node did not run
    unit: "s"
    scope: node
    meaning: Estimated from how many fewer timer ticks the node counted than its peers
    source: metrics/
