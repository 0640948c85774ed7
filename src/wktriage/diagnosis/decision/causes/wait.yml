---
# Causes of high latency. The slowest stage is checked first, and its first matching cause is reported. Limits that do
# not depend on the machine come first, followed by the machine's resources and then all other causes. Each cause needs
# its own evidence, because a slow stage alone does not show whether the disk, the network or a worker pool is
# responsible.
schema_version: 1
causes:
  - element: channel_creation
    title: channels that are created while messages wait
    component: channel_append
    consequence: true
    serves: [create]
    seconds: channel_create_mean
    when: channel_metadata_created_ratio >= 0.2 and (channel_metadata_create_p99 >= 0.5 or pull_hint_errors > 0)
    category: {failed_sends: cold_start, capacity: cold_start}
    message:
      - "{{ channel_metadata_created | counted('channel') }} had to be created while the first message waited."
      - "Creating a channel took up to {{ channel_metadata_create_p99 }}."
    incidents: [H29, H30]
    hypothesis: longer_warmup

  - element: gate_hot_creations
    title: sends that create a channel, and that the gate counts as hot
    component: client
    serves: [create]
    seconds: channel_create_mean
    # The servers deliberately batch channel creations for 500 ms (metaCreateBatchCollectWait), and process a batch in
    # under 100 ms. If creation takes longer, or other operations are also late, batching is not the only cause. The
    # measured share is a lower bound. It was at least 0.86 in runs of unmodified code.
    when: >-
      (seen(gate_hot_over_p99 > 0.01) or seen(gate_hot_over_p95 > 0.05))
      and gate_hot_creating_share >= 0.75 and gate_creation_mean <= 0.75
      and not seen(gate_hot_over_p999 > 0.01) and gate_cold_over_p99 <= 0.01
      and (gate_sync_over_p99 <= 0.01 or gate_sync_over_p95 <= 0.05)
      and send_errors == 0 and recv_errors == 0 and achieved_rate_ratio >= 0.9 and gate_drained == true
    category: {capacity: cold_start}
    message:
      - >-
        The slow hot sends had to create their channel, which takes {{ gate_creation_mean }}: the gate counts the first
        send to a group as hot.
      - "Channel creation explains at least {{ gate_hot_creating_share }} of the slow hot sends."
    incidents: []
    hypothesis: gate_hot_creations

  - element: append_effects
    title: too few workers before the append
    component: channel_append
    consequence: true
    serves: [route]
    # At 65 % utilization, the mean wait is about twice the service time (M/M/1 queue). In healthy runs, the utilization
    # is about 0.1 %.
    when: effect_pool_busy >= 0.65 and not seen(append_mean > 0.1)
    category: {failed_sends: send_path, capacity: server_hot_path}
    message:
      - >-
        The worker pool that passes messages to the append stage is too small. Its workers are busy
        {{ effect_pool_busy }} of the time.
      - "The append itself takes only {{ append_mean }}."
    incidents: [appenders2, H17]
    hypothesis: append_pool

  - element: commit_window
    title: commits that are held back
    component: storage_commit
    serves: [create, append_pool, own_store, followers, append_rest]
    seconds: storage_collect_mean
    # By default, a node waits 1 ms to batch commits. On a busy host, the wait can reach 16 ms.
    when: storage_collect_mean >= 0.03
    category: {failed_sends: send_path, failed_receives: send_path, capacity: server_hot_path}
    message:
      - >-
        Nodes wait {{ storage_collect_mean }} before they write a batch of commits. The write itself takes
        {{ storage_commit_mean }}.
    incidents: [commitwin]
    hypothesis: flush_window

  - element: data_device
    title: a slow disk
    component: storage_commit
    serves: [create, route, append_pool, own_store, followers, append_rest]
    seconds: storage_commit_mean
    # Commit latency includes time spent waiting for a CPU, so the rule checks the share that the kernel counts as disk
    # time. On a busy host, half of that share can still be CPU wait.
    # If the share is unknown, the rule compares commits with pushes, which do not use the disk. A push takes 2 to 6
    # times as long as a commit on a CPU-saturated host, but at most a third as long with a slow disk. Unless the host
    # is busy, this comparison also detects a throttled volume, whose delay the kernel does not count as disk time.
    # Each node is also checked separately, because a node with a very slow disk makes too few commits to affect the
    # cluster's mean.
    when: >-
      (storage_commit_mean >= 0.015 or any_node(storage_commit_mean >= 0.015 and storage_commit_vs_peers >= 3))
      and (storage_device_share >= 0.8
      or commit_vs_push >= 1.5 and (not known(storage_device_share) or host_cpu_busy < 0.8))
    # The commit latency of healthy nodes differs by a factor of at most 2.2, even on busy hosts.
    nodes: [storage_commit_vs_peers >= 3]
    category: {failed_sends: send_path, failed_receives: send_path, capacity: server_hot_path}
    message:
      - "Disk writes are slow on {{ nodes }}: a commit takes {{ storage_commit_mean }}."
      - if: storage_device_share >= 0.5
        say: "The disk itself accounts for {{ storage_device_share }} of the commit latency."
      - if: storage_device_share < 0.5
        say: >-
          The disk itself takes only {{ storage_device_share }} of the commit latency, so writes are throttled before
          they reach the disk.
    incidents: [slowvol2, slowvol3, slowvol4, slowvol-all]
    hypothesis: data_device

  - element: other_processes
    title: other processes that take the host's CPU
    component: host
    serves: [client, gateway, create, route, append_pool, own_store, followers, append_rest, delivery]
    when: host_cpu_busy >= 0.9 and (foreign_cpu_of_host >= 0.2 or host_cpu_steal >= 0.2)
    category: {failed_sends: local_capacity, failed_receives: local_capacity, capacity: local_capacity}
    message:
      - "{{ host }} has no CPU left: {{ host_cpu_busy }} is in use."
      - "Other programs use {{ foreign_cpu_of_host }}."
      - {if: not seen(other_programs == 'none'), say: "The largest CPU consumers are {{ other_programs }}."}
      - "The threads of a node waited up to {{ node_cpu_wait_share }} of the time for a CPU."
      - {if: host_cpu_steal >= 0.01, say: "The hypervisor takes {{ host_cpu_steal }}."}
      - "The nodes and the simulator get {{ containers_cpu_of_host }}."
    incidents: [busy3, overload, s20261124-11]
    hypothesis: free_cpu

  - element: host_cpu
    title: a CPU-saturated host
    component: host
    serves: [client, gateway, create, route, append_pool, own_store, followers, append_rest, delivery]
    # The host also runs other processes, so it is saturated when the containers use 85 % of its CPU. At 80 %, the host
    # was not saturated (incident batches).
    # Above 80 % utilization of two CPUs, a task waits longer than it runs (M/M/2 queue). Storing an append normally
    # takes 4 to 17 ms. If it takes longer with a fast disk, it is waiting for a CPU or the network.
    # If the host's CPU usage was not recorded, the rule uses latencies. A push normally takes 2 to 16 ms, and a commit
    # up to 7 ms. If both are slow, the cause is the CPU, which is the resource that they share.
    when: >-
      host_cpu_busy >= 0.9 or containers_cpu_of_host >= 0.85
      or (host_cpu_busy >= 0.8 and store_task_mean >= 0.03
      and not seen(all_nodes(push_rpc_latency_to_mean >= 0.04 and commit_vs_push <= 0.1)))
      or (not known(host_cpu_busy) and push_rpc_latency_mean >= 0.04 and storage_commit_mean >= 0.01)
    category: {failed_sends: local_capacity, failed_receives: local_capacity, capacity: local_capacity}
    message:
      - {if: not seen(host_cpu_busy < 0.9), say: "{{ host }} has no CPU left."}
      - {if: host_cpu_busy < 0.9, say: "{{ host }} has little CPU left."}
      - "{{ host_cpu_busy }} of the CPU is in use."
      - "The nodes and the simulator use {{ containers_cpu_of_host }}."
      - >-
        {{ sent_rate }} of the {{ offered_rate }} offered were sent, and a message costs the nodes {{ cost_cpu }} of
        CPU.
      - {if: foreign_cpu_of_host >= 0.03, say: "Other processes use {{ foreign_cpu_of_host }}."}
      - {if: host_cpu_steal >= 0.01, say: "The hypervisor takes {{ host_cpu_steal }}."}
      - if: store_task_mean >= 0.03 and storage_commit_mean < 0.03
        say: >-
          A worker needs {{ store_task_mean }} to store an append, although a commit to the disk takes only
          {{ storage_commit_mean }}.
      - "The threads of a node waited up to {{ node_cpu_wait_share }} of the time for a CPU."
    incidents: [busy1, highrate, capacity-ends]
    by_load: true
    hypothesis: more_cpu

  - element: client_link
    title: time lost between the simulator and the servers
    component: client
    serves: [client]
    when: cycle_share_outside_servers >= 0.6 and send_server_latency_mean <= 0.15 and send_server_latency_p99 <= 0.5
    category: {failed_sends: client_bottleneck, capacity: client_bottleneck}
    message:
      - >-
        {{ cycle_share_outside_servers }} of the message latency is spent outside the servers. The servers handle a
        send in only {{ send_server_latency_mean }}.
      - "The slowest worker is {{ slowest_worker }}, with {{ slowest_worker_latency_mean }}."
    incidents: [s20261225-01]
    hypothesis: client_network

  - element: gate_slow_clients
    title: time lost in the gate's load generator
    component: client
    consequence: true
    serves: [client, create]
    seconds: gate_time_outside_servers
    # In healthy runs, a send spends up to 0.013 s outside the servers. Channel creation is always the slowest stage of
    # this load, and takes up to 0.75 s. A worker that stalls occasionally has little effect on the mean, so the rule
    # also checks for sends that only the clients measured as late.
    when: >-
      seen(gate_time_outside_servers >= 0.05
      or gate_time_outside_servers >= 0.02 and gate_late_only_at_clients >= 0.9 and dispatch_wait_mean < 0.02)
      and send_server_latency_mean <= 0.75 and sendack_errors == 0
    category: {capacity: client_bottleneck}
    message:
      - if: gate_late_only_at_clients >= 0.9
        say: >-
          The servers were on time for {{ gate_late_only_at_clients }} of the sends that took over 1 s at the clients.
      - "A send spends {{ gate_time_outside_servers }} outside the servers, although the clients run on the same host."
    incidents: []
    hypothesis: gate_workers

  - element: network
    title: a slow network between the nodes
    component: transport
    serves: [route, followers, delivery]
    seconds: push_rpc_latency_mean
    # A push uses the network, but no disk or lock, and normally takes 2 to 16 ms. TCP throughput halves at well below 2
    # % packet loss (Mathis 1997). CPU saturation also slows down commits, so a push then takes only 2 to 6 times as
    # long as a commit. A factor of 10 indicates a network problem.
    when: >-
      all_nodes(node_tcp_retransmit_ratio >= 0.02)
      or all_nodes(push_rpc_latency_to_mean >= 0.04)
      and (not seen(host_cpu_busy >= 0.8) or seen(all_nodes(commit_vs_push <= 0.1)))
    category: {failed_sends: send_path, failed_receives: delivery_path, capacity: distributed_lag}
    message:
      - "The network between the nodes is slow."
      - "An RPC without disk access takes {{ push_rpc_latency_mean }}."
    incidents: [lossy]
    hypothesis: cluster_network

  - element: controller_queue
    title: a full queue of the controller
    component: controller
    consequence: true
    serves: [create, route]
    when: controller_queue_fill >= 0.5
    category: {failed_sends: send_path, capacity: server_hot_path}
    message:
      - "The queue of the controller was {{ controller_queue_fill }} full."
    incidents: [H28]
    hypothesis: unexplained

  - element: store_workers
    title: too few workers that store messages
    component: channel_append
    consequence: true
    serves: [append_pool]
    seconds: append_pool_wait_mean
    # At 65 % utilization, the mean wait is about twice the service time (M/M/1 queue). If the individual appends are
    # slow, the cause is the resource that they wait for, not the number of workers.
    when: >-
      (append_pool_wait_share >= 0.3 and worker_saturation >= 0.65 or worker_saturation >= 0.9)
      and not seen(known(host_cpu_busy) and store_task_mean >= 0.03)
    category: {failed_sends: send_path, capacity: server_hot_path}
    message:
      - "The workers that store messages are busy {{ worker_saturation }} of the time."
      - "An append waits {{ append_pool_wait_mean }} for a free worker."
    incidents: [H16]
    hypothesis: store_workers

  - element: hot_channel
    title: messages that queue for their channel
    component: channel_append
    serves: [route]
    # Each channel runs one append at a time. If the servers hold two messages per channel, one message is always
    # waiting.
    when: sends_in_servers_per_channel >= 2
    category: {capacity: server_hot_path}
    message:
      - >-
        Messages queue up because a channel writes only one batch at a time. On average, each channel has
        {{ sends_in_servers_per_channel | counted('message') }} in progress.
      - "The append itself takes {{ append_mean }} of a send's {{ send_server_latency_mean }}."
    incidents: [hot-channel]
    hypothesis: spread_channels

  - element: missing_routes
    title: connected users without a presence route
    component: presence
    when: routes_explain_loss == true
    category: {miscounted_deliveries: delivery_path, failed_receives: delivery_path}
    message:
      - "Deliveries were lost because {{ users_without_route | counted('user') }} had no presence route."
    incidents: [routes-at-start, accumulated, hotpath, presence]
    hypothesis: steady_leaders

  - element: deliveries
    title: messages that are not delivered
    component: delivery
    consequence: true
    when: recv_errors > 0
    category: {failed_receives: delivery_path}
    message:
      - "Messages are stored but never delivered."
      - "{{ push_errors | counted('push', 'pushes') }} between the nodes failed."
      - "{{ presence_lookup_failures | counted('presence lookup') }} failed."
    incidents: [delivery-off, busy-delivery-off]
    hypothesis: delivery_workers
