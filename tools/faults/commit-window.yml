---
schema_version: 1
purpose: Let the nodes collect commits far too long before they write them
mechanism: wrong-config
element: commit window
components: [storage_commit]
targets: none
at: run
parameters: {window: 400ms}
run:
  scenario: smoke-default
  node_env: {WK_CLUSTER_COMMIT_COORDINATOR_FLUSH_WINDOW: $window}
labels:
  - label: send_path
    when: {signal: send_error_ratio, op: ">", value: 0.001}
    also_ok: [server_hot_path, cold_start]
  - label: server_hot_path
    when: {any: [{signal: send_server_latency_mean, op: ">", value: 0.25},
                 {signal: send_server_latency_p99, op: ">", value: 1},
                 {signal: achieved_rate_ratio, op: "<", value: $offer_met}]}
    also_ok: [distributed_lag]
