---
schema_version: 1
purpose: Give sends a deadline that a healthy cluster hardly meets
mechanism: wrong-config
element: deadline of sends
components: [channel_append]
targets: none
at: run
parameters: {deadline: 8ms}
run:
  scenario: smoke-default
  node_env: {WK_GATEWAY_SEND_TIMEOUT: $deadline}
labels:
  - label: send_path
    when: {signal: send_error_ratio, op: ">", value: 0.001}
    also_ok: [server_hot_path]
  - label: server_hot_path
    when: {any: [{signal: send_server_latency_mean, op: ">", value: 0.25},
                 {signal: send_server_latency_p99, op: ">", value: 1},
                 {signal: achieved_rate_ratio, op: "<", value: $offer_met}]}
