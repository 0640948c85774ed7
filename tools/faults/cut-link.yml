---
schema_version: 1
purpose: Cut the link between two nodes, while both still reach the third
mechanism: cut-link
element: link between two nodes
components: [transport]
targets: nodes:2
at: window
after_s: 8
inject:
  - {do: part, port: 7000}
heal:
  - {do: firewall_off}
check: {do: firewalled}
labels:
  - label: delivery_path
    when: {signal: recv_errors, op: ">", other_signal: send_errors}
    also_ok: [send_path]
    names_target: true
  - label: send_path
    when: {signal: send_errors, op: ">", value: 0}
    also_ok: [delivery_path]
    names_target: true
  - label: distributed_lag
    when: {any: [{signal: send_server_latency_mean, op: ">", value: 0.25},
                 {signal: send_server_latency_p99, op: ">", value: 1},
                 {signal: achieved_rate_ratio, op: "<", value: $offer_met}]}
    also_ok: [send_path]
