---
schema_version: 1
purpose: Leave the nodes one worker for what follows an append
mechanism: wrong-config
element: pool of append workers
components: [channel_append]
targets: none
at: run
parameters: {workers: 1}
run:
  scenario: smoke-default
  node_env: {WK_CHANNEL_APPEND_EFFECT_POOL_SIZE: $workers}
labels:
  - label: send_path
    when: {signal: send_error_ratio, op: ">", value: 0.001}
    also_ok: [server_hot_path]
  - label: server_hot_path
    when: {any: [{signal: send_server_latency_mean, op: ">", value: 0.25},
                 {signal: send_server_latency_p99, op: ">", value: 1},
                 {signal: achieved_rate_ratio, op: "<", value: $offer_met}]}
