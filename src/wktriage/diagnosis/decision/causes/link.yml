---
# Network problems between nodes, or between clients and a node. A node is reported only if nearly all failures involve
# it. On a busy host, one of three nodes can account for up to 62 % of the failures by chance (incident busy3).
schema_version: 1
causes:
  - element: cluster_link
    title: a bad network link between a node and its peers
    component: transport
    node: true
    # TCP throughput halves at well below 2 % packet loss (Mathis 1997). The latency of calls to healthy nodes differs
    # by a factor of up to 1.6, even on busy hosts. With a faulty link, the factor is 80 or more. Slow code on a node
    # also causes failures on its peers, but then TCP and the pushes in both directions are normal.
    when: >-
      ((peers_reporting_failures >= 2 and peer_reported_failure_share >= 0.8)
      or link_failure_suspected == true
      or peer_connects >= 50
      or (push_errors_to >= 3 and push_error_share_to >= 0.8)
      or (push_rpc_latency_to_vs_others >= 4 and push_rpc_latency_to_mean >= 0.03)
      or (quorum_wait_vs_peers >= 10 and quorum_wait_mean >= 0.1 and storage_commit_vs_peers < 2)
      or (node_tcp_retransmit_ratio >= 0.02 and sim_tcp_retransmit_ratio < 0.02))
      and not seen(node_tcp_retransmit_ratio < 0.02 and peer_connects < 50 and push_errors < 3 and push_errors_to < 3
      and push_rpc_latency_to_vs_others < 4)
    category: {failed_sends: send_path, failed_receives: delivery_path, capacity: distributed_lag}
    message:
      - if: any_node(peer_connects >= 50)
        say: >-
          {{ nodes }} cannot reach the other nodes. {{ They }} tried to connect {{ peer_connects | counted('time') }}.
      - if: any_node(push_errors_to >= 3)
        say: "Deliveries from the other nodes to {{ nodes }} failed {{ push_errors_to | counted('time') }}."
      - if: not seen(any_node(push_errors_to >= 3)) and not seen(any_node(peer_connects >= 50))
        say: >-
          The cluster network of {{ nodes }} is slow or loses packets.
      - if: any_node(push_rpc_latency_to_vs_others >= 4)
        say: >-
          Calls to {{ nodes }} take {{ push_rpc_latency_to_mean }}, {{ push_rpc_latency_to_vs_others }} times as long as
          calls to the other nodes.
      - if: any_node(quorum_wait_vs_peers >= 10)
        say: >-
          Appends of {{ nodes }} wait {{ quorum_wait_mean }} for their followers, {{ quorum_wait_vs_peers }} times as
          long as on the other nodes.
    incidents: [d01, busy-outbound, busy-inbound, flap1]
    hypothesis: cluster_network

  - element: client_path
    title: sends that do not reach a node
    component: connections
    node: true
    # The node's clients are connected, but half of their sends are missing. In healthy runs, at most 22 % are missing.
    # If both the simulator and a single node retransmit, packets are lost between them. Three such runs had 102 to 1107
    # retransmitted segments, while other runs in which the simulator retransmitted 2 % had none. A node that delays
    # sends for the whole client timeout of 5 s is excluded, because it also receives few new sends.
    when: >-
      (sends_missing_vs_peers >= 0.5 and sendack_errors == 0 and not seen(send_server_latency_mean >= 5))
      or (lone_retransmits >= 20 and sim_tcp_retransmit_ratio >= 0.02)
    category: {failed_sends: send_path, failed_receives: delivery_path, capacity: send_path}
    message:
      - if: any_node(sends_missing_vs_peers >= 0.5)
        say: >-
          Clients stay connected to {{ nodes }}, but few of their messages reach {{ it }}.
      - >-
        Packets between the clients and {{ nodes }} are being lost. {{ sim_tcp_retransmit_ratio }} of the simulator's
        TCP
        segments were retransmitted.
    incidents: [gwloss3, gateway-loss, busy-gateway-loss]
    hypothesis: client_network

  - element: slow_node
    title: a node that is generally slower than the others
    component: node_process
    consequence: true
    node: true
    # The node is slow, but the evidence does not show why. Between healthy nodes, push, append and commit latency
    # differ by factors of up to 1.3, 1.7 and 1.6, even on busy hosts. Pushes do not use the disk, so commits that are
    # much slower than pushes indicate a slow disk instead.
    when: >-
      push_rpc_latency_to_vs_others >= 1.8 and append_vs_peers >= 1.8 and storage_commit_vs_peers >= 1.8
      and not seen(commit_vs_push >= 1.5)
    category: {failed_sends: send_path, failed_receives: delivery_path, capacity: distributed_lag}
    message:
      - >-
        {{ nodes }} {{ is }} generally slower than the other nodes: a commit takes {{ storage_commit_vs_peers }}
        times as long, and an append {{ append_vs_peers }} times as long.
    incidents: [freeze1/plain]
    hypothesis: peer_stalls

  - element: stuck_channels
    title: channels that refuse every message
    component: channel_append
    consequence: true
    node: true
    # When the queue is full, some appends are refused and others wait for seconds. If appends are refused while the
    # queue is idle, a channel is stuck. In one run, 5 of 250 channels were stuck after the connections between the
    # nodes were interrupted.
    when: append_errors_backpressured >= 20 and append_pool_wait_mean < 0.1
    category: {failed_sends: send_path, failed_receives: delivery_path, capacity: server_hot_path}
    message:
      - >-
        Some channels are stuck. {{ nodes }} rejected {{ append_errors_backpressured | counted('write') }} with a
        backpressure error, but {{ its }} workers were not overloaded.
      - "A write waited only {{ append_pool_wait_mean }} for a worker."
    incidents: [severed2]
    hypothesis: stuck_channels

  - element: name_lookup
    title: names of nodes that cannot be resolved
    component: transport
    node: true
    # When name resolution was broken, each node logged over 400 failed lookups. Nodes also log up to 3 after a peer
    # restarts, and up to 58 after a peer is killed, because Docker removes its DNS name. Earlier causes detect both of
    # these events.
    when: name_lookups_failed >= 20
    category: {failed_sends: send_path, failed_receives: delivery_path, capacity: distributed_lag}
    message:
      - "{{ nodes }} could not resolve the names of the other nodes."
    incidents: [unresolved]
    hypothesis: name_lookup

  - element: reset_links
    title: reset connections between a node and its peers
    component: transport
    node: true
    # Healthy nodes reset up to 3 connections per minute.
    when: peer_resets >= 10
    category: {failed_sends: send_path, failed_receives: delivery_path, capacity: distributed_lag}
    message:
      - "{{ nodes }} lost {{ peer_resets | counted('connection') }} to the other nodes."
    incidents: [severed3]
    hypothesis: cluster_network
