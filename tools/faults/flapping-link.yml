---
schema_version: 1
purpose: Drop what arrives at one node's cluster port, again and again for some seconds
mechanism: flapping-link
element: link to the node
components: [transport]
targets: nodes:1
at: window
after_s: 5
parameters: {down_s: 3.0, up_s: 4.0}
inject:
  - {do: firewall_cycle, rule: [-p, tcp, --dport, "7000", -j, DROP], on_s: $down_s, off_s: $up_s}
heal:
  - {do: end_cycle}
  - {do: firewall_off}
check: {do: cycling}
labels:
  - label: delivery_path
    when: {signal: recv_errors, op: ">", other_signal: send_errors}
    also_ok: [send_path]
    names_target: true
  - label: send_path
    when: {signal: send_error_ratio, op: ">", value: 0.001}
    also_ok: [delivery_path, distributed_lag]
    names_target: true
  - label: distributed_lag
    when: {any: [{signal: send_server_latency_mean, op: ">", value: 0.25},
                 {signal: send_server_latency_p99, op: ">", value: 1},
                 {signal: achieved_rate_ratio, op: "<", value: $offer_met}]}
    also_ok: [server_hot_path, send_path]
    names_target: true
