---
schema_version: 1
purpose: Drop the large packets that arrive at one node, as a path does whose MTU nobody tells
mechanism: mtu-black-hole
element: link to the node
components: [transport]
targets: nodes:1
at: window
after_s: 3
parameters: {length: "1200:"}
inject:
  - {do: firewall, rule: [-p, tcp, --dport, "7000", -m, length, --length, $length, -j, DROP]}
heal:
  - {do: firewall_off}
check: {do: firewalled}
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
