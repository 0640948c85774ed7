---
schema_version: 1
purpose: Leave the nodes one worker that writes appends to the store
mechanism: wrong-config
element: pool of store workers
components: [channel_append, storage_commit]
targets: none
at: run
parameters: {workers: 1}
run:
  scenario: smoke-default
  node_env: {WK_CLUSTER_CHANNEL_STORE_APPEND_WORKERS: $workers}
labels:
  - label: send_path
    when: {signal: send_error_ratio, op: ">", value: 0.001}
    also_ok: [server_hot_path, cold_start]
  - label: server_hot_path
    when: {any: [{signal: send_server_latency_mean, op: ">", value: 0.25},
                 {signal: send_server_latency_p99, op: ">", value: 1},
                 {signal: achieved_rate_ratio, op: "<", value: $offer_met}]}
