---
schema_version: 1
purpose: Drop a share of the packets that arrive at one node's cluster port
mechanism: packet-loss
element: link to the node
components: [transport]
targets: nodes:1
at: window
after_s: 3
parameters: {share: 0.3}
inject:
  - do: firewall
    rule: [-p, tcp, --dport, "7000", -m, statistic, --mode, random, --probability, $share, -j, DROP]
heal:
  - {do: firewall_off}
check: {do: firewalled}
labels:
  - label: send_path
    when: {signal: send_error_ratio, op: ">", value: 0.001}
    also_ok: [delivery_path, distributed_lag]
    names_target: true
  - label: distributed_lag
    when: {any: [{signal: send_server_latency_mean, op: ">", value: 0.25},
                 {signal: send_server_latency_p99, op: ">", value: 1},
                 {signal: achieved_rate_ratio, op: "<", value: $offer_met}]}
    also_ok: [server_hot_path]
    names_target: true
