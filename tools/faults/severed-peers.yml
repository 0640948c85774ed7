---
schema_version: 1
purpose: Destroy the connections between one node and its peers once
mechanism: severed
element: connections between the nodes
components: [transport, channel_append]
targets: nodes:1
at: window
after_s: 5
inject:
  - {do: sever, port: 7000}
check: {do: severed}
labels:
  - label: delivery_path
    when: {signal: recv_errors, op: ">", other_signal: send_errors}
    also_ok: [send_path, distributed_lag]
    names_target: true
  - label: send_path
    when: {signal: send_error_ratio, op: ">", value: 0.001}
    also_ok: [delivery_path, distributed_lag]
    names_target: true
  - label: distributed_lag
    when: {any: [{signal: send_server_latency_mean, op: ">", value: 0.25},
                 {signal: send_server_latency_p99, op: ">", value: 1},
                 {signal: achieved_rate_ratio, op: "<", value: $offer_met}]}
    also_ok: [send_path, server_hot_path]
    names_target: true
