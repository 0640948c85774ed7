---
# Limits of the simulator itself. These causes are checked first, so that a limited client is not reported as a server
# problem.
schema_version: 1
causes:
  - element: client_worker_lost
    title: a lost worker of the load generator
    component: client
    when: seen(workers_lost != 'none')
    category: {any: client_bottleneck}
    message:
      - "A load generator worker stopped during the run: {{ workers_lost }}."
      - "Its messages and latencies are missing, so this run cannot show a server problem."
    incidents: [lost-worker]
    hypothesis: keep_workers

  - element: gate_worker_late
    title: a worker of the gate that does not keep pace
    component: client
    # A worker also falls behind if the host is CPU-saturated, or if the servers fail or stall. The latency limit of 1 s
    # allows for sends that create their channel, which take 0.6 s.
    when: >-
      seen(gate_lost_pace == true) and host_cpu_busy < 0.9 and send_errors == 0 and send_server_latency_mean <= 1
      and all_nodes(gate_node_standstill < 1)
    category: {any: client_bottleneck}
    message:
      - "The load generator fell behind its own schedule, while the servers answered and the host had spare CPU."
      - "A send took {{ send_server_latency_mean }} in the servers, with {{ host_cpu_busy }} of the CPU in use."
    incidents: []
    hypothesis: gate_workers

  - element: client_channels
    title: too few channels for the rate
    component: client
    # Each channel has at most one message in flight. If there are fewer channels than the concurrency limit allows, a
    # higher limit does not help.
    when: in_flight_limit_binds == true and in_flight_limit < concurrency
    category: {capacity: client_bottleneck}
    message:
      - >-
        The load has too few channels to reach a rate of {{ offered_rate }}. The simulator can send only
        {{ in_flight_limit | counted('message') }} at a time.
      - "A send takes {{ send_server_latency_mean }} in the servers."
    incidents: [one-sender]
    hypothesis: more_senders

  - element: client_concurrency
    title: too few messages in flight
    component: client
    # By Little's law, the limit is too low for this load even at the 50 ms latency of an idle cluster.
    when: in_flight_limit_binds == true
    category: {capacity: client_bottleneck}
    message:
      - >-
        The simulator sends only {{ in_flight_limit | counted('message') }} at a time, so it cannot reach a rate of
        {{ offered_rate }}.
      - "A send takes {{ send_server_latency_mean }} in the servers."
    incidents: [c02, one-in-flight]
    hypothesis: raise_concurrency

  - element: client_cpu
    title: a simulator at its CPU limit
    component: client
    # At a mean usage of 85 %, the CPU quota is exhausted in busy periods. The limit of 0.25 s is the health criterion
    # for mean latency. A client that lacks CPU time can time out on responses that have already reached its socket, so
    # no server counts a failure. Even rare throttling explains the clients' p99 latency if the servers' p99 is clearly
    # lower.
    when: >-
      (sim_cpu_of_limit >= 0.85 or sim_throttled_ratio >= 0.5
      or seen(sim_throttled_ratio >= 0.05 and client_p99_vs_servers >= 1.5))
      and send_server_latency_mean <= 0.25
      and (send_errors == 0 or sendack_errors == 0) and not seen(any_node(sends_missing_vs_peers >= 0.5))
    category: {failed_sends: client_bottleneck, failed_receives: client_bottleneck, capacity: client_bottleneck}
    message:
      - "The simulator is short of CPU. It used {{ sim_cpu_of_limit }} of its CPU limit."
      - "The slowest worker is {{ slowest_worker }}."
      - "The simulator was throttled in {{ sim_throttled_ratio }} of the CPU periods."
      - "A send takes only {{ send_server_latency_mean }} in the servers."
    incidents: [s20261124-19]
    hypothesis: raise_client_cpu

  - element: client_sockets
    title: a simulator short of file descriptors or ports
    component: client
    # At 100 % usage, the kernel refuses new sockets. From 90 %, that can happen before the next sample.
    when: sim_descriptors_used >= 0.9 or sim_ports_used >= 0.9 or seen(sim_socket_shortage != 'none')
    category: {any: client_bottleneck}
    message:
      - {if: seen(sim_socket_shortage != 'none'), say: "The simulator ran out of {{ sim_socket_shortage }}."}
      - if: sim_descriptors_used >= 0.9
        say: >-
          The simulator uses {{ sim_descriptors_used }} of its file descriptors.
      - {if: sim_ports_used >= 0.9, say: "The simulator uses {{ sim_ports_used }} of its ports."}
    incidents: [no-ports]
    hypothesis: more_client_sockets
