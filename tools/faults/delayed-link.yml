---
schema_version: 1
purpose: Delay what one node and its peers send each other, both ways
mechanism: delayed-link
element: link to the node
components: [transport]
targets: nodes:1
at: window
after_s: 3
parameters: {delay_ms: 300}
inject:
  - {do: delay_link, port: 7000, delay_ms: $delay_ms}
heal:
  - {do: undelay_link}
check: {do: delayed}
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
