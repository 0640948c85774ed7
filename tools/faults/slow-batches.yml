---
schema_version: 1
purpose: Let the gateways collect sends far too long before they hand them on
mechanism: wrong-config
element: batching of the gateway
components: [gateway]
targets: none
at: run
parameters: {wait: 600ms}
run:
  scenario: smoke-default
  node_env: {WK_GATEWAY_DEFAULT_SESSION_ASYNC_SEND_BATCH_MAX_WAIT: $wait}
labels:
  - label: send_path
    when: {signal: send_error_ratio, op: ">", value: 0.001}
    also_ok: [server_hot_path]
  - label: server_hot_path
    when: {any: [{signal: send_server_latency_mean, op: ">", value: 0.25},
                 {signal: send_server_latency_p99, op: ">", value: 1},
                 {signal: achieved_rate_ratio, op: "<", value: $offer_met}]}
