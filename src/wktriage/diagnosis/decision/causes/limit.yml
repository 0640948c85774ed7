---
# Limits of a single node: a quota, a setting or a resource that is used up.
schema_version: 1
causes:
  - element: go_processors
    title: a GOMAXPROCS far above the CPU quota
    component: node_process
    node: true
    # Since Go 1.25, GOMAXPROCS defaults to the CPU quota, with a minimum of 2. A value of four times the quota suggests
    # that it was set manually.
    when: node_processors_per_cpu >= 4 and node_throttled_ratio >= 0.3
    category: {failed_sends: send_path, failed_receives: send_path, capacity: server_hot_path}
    everywhere: {category: local_capacity, component: host}
    message:
      - >-
        GOMAXPROCS is too high on {{ nodes }}. It is set to {{ node_processors }}, which is
        {{ node_processors_per_cpu }} times the CPU quota.
      - "All of these threads stop together when the quota is used up."
    incidents: [g02]
    hypothesis: go_processors

  - element: garbage_collector
    title: constant garbage collection
    component: node_process
    node: true
    # By default, Go lets the heap double between garbage collections (runtime/mgcpacer.go), so the normal headroom is
    # about 50 %.
    when: node_gc_headroom <= 0.1
    category: {failed_sends: send_path, failed_receives: send_path, capacity: server_hot_path}
    message:
      - "Garbage collection takes {{ node_gc_cpu_share }} of the CPU time on {{ nodes }}."
      - "A new collection starts after only {{ node_gc_headroom }} of the heap has been allocated."
    incidents: [g01]
    hypothesis: collector_pacing

  - element: node_cpu
    title: a node at its CPU quota
    component: node_process
    node: true
    # At a mean usage of 85 %, the CPU quota is exhausted in busy periods. A usage above 150 % means that the quota was
    # not yet in effect.
    when: >-
      (node_cpu_of_limit >= 0.85 and node_cpu_of_limit <= 1.5 and node_cpu_limit_cores < host_ncpu)
      or node_throttled_ratio >= 0.3
    category: {failed_sends: send_path, failed_receives: send_path, capacity: server_hot_path}
    everywhere: {category: local_capacity, component: host}
    message:
      - "{{ nodes }} {{ has }} used up {{ its }} CPU quota of {{ node_cpu_limit_cores }}."
      - "{{ They }} {{ was }} throttled in {{ node_throttled_ratio }} of the CPU periods."
    incidents: [quota3, quotaall]
    hypothesis: more_quota

  - element: gate_starved
    title: a host with too little CPU for the gate's load generator
    component: host
    consequence: true
    when: seen(gate_lost_pace == true) and host_cpu_busy >= 0.9
    category: {any: local_capacity}
    message:
      - "The host has no CPU left ({{ host_cpu_busy }} is in use), so the load generator fell behind its schedule."
      - "The nodes and the load generator use {{ containers_cpu_of_host }}."
    incidents: []
    by_load: true
    hypothesis: more_cpu

  - element: channel_limit
    title: a limit on the number of channels
    component: channel_append
    when: activation_rejected > 0
    category: {failed_sends: send_path, capacity: server_hot_path}
    message:
      - >-
        The nodes reached their channel limit and refused to load {{ activation_rejected | counted('channel') }}.
    incidents: [channel-limit]
    hypothesis: more_channels

  - element: send_queue
    title: a full send queue in the gateway
    component: gateway
    # The queue also fills up when a later stage is slow.
    consequence: true
    when: seen(sends_refused > 0)
    category: {failed_sends: send_path, capacity: server_hot_path}
    message:
      - "The gateways refused {{ sends_refused | counted('send') }} because their send queue was full."
      - Clients get reason 30 (system busy), or are disconnected by older servers.
    incidents: []
    hypothesis: larger_send_queue

  - element: delivery_queues
    title: a full delivery queue
    component: delivery
    consequence: true
    # When the delivery queue does not drain, the queue that feeds it also fills up.
    when: recipient_queue_fill >= 0.9 and append_handoff_fill >= 0.9
    category: {failed_sends: delivery_path, failed_receives: delivery_path, capacity: delivery_path}
    message:
      - "The delivery queue is full ({{ recipient_queue_fill }}), and so is the queue that feeds it. Sends are refused."
    incidents: [H4]
    hypothesis: delivery_workers

  - element: stuck_device
    title: a disk that does not respond
    component: storage_commit
    # A CPU-saturated host is excluded, because a lack of CPU time also causes commit timeouts.
    when: storage_errors > 0 and not seen(host_cpu_busy >= 0.9)
    nodes: [storage_errors > 0]
    category: {failed_sends: send_path, failed_receives: send_path, capacity: server_hot_path}
    message:
      - >-
        The disk stopped responding on {{ nodes }}: {{ storage_errors | counted('commit') }} timed out. The disk is not
        full.
    incidents: [stuck1, attached-disk]
    hypothesis: data_device
