---
schema_version: 1
purpose: Let the nodes hold far fewer channels than the workload has
mechanism: wrong-config
element: limit of channels
components: [channel_append]
targets: none
at: run
parameters: {channels: 40}
run:
  scenario: smoke-default
  node_env: {WK_CLUSTER_MAX_CHANNELS: $channels}
labels:
  - label: send_path
    when: {signal: send_error_ratio, op: ">", value: 0.001}
    also_ok: [server_hot_path]
  - label: server_hot_path
    when: {any: [{signal: send_server_latency_mean, op: ">", value: 0.25},
                 {signal: send_server_latency_p99, op: ">", value: 1},
                 {signal: achieved_rate_ratio, op: "<", value: $offer_met}]}
