---
schema_version: 1
purpose: Let no node resolve the names of its peers, and make them connect again
mechanism: name-resolution
element: names of the peers
components: [transport]
targets: all
at: window
after_s: 5
inject:
  - {do: firewall, chain: OUTPUT, rule: [-d, 127.0.0.11, -j, REJECT]}
  - {do: sever, port: 7000}
heal:
  - {do: firewall_off}
check: {do: firewalled}
labels:
  - label: delivery_path
    when: {signal: recv_errors, op: ">", other_signal: send_errors}
    also_ok: [send_path]
  - label: send_path
    when: {signal: send_errors, op: ">", value: 0}
    also_ok: [delivery_path]
  - label: distributed_lag
    when: {any: [{signal: send_server_latency_mean, op: ">", value: 0.25},
                 {signal: send_server_latency_p99, op: ">", value: 1},
                 {signal: achieved_rate_ratio, op: "<", value: $offer_met}]}
    also_ok: [send_path]
