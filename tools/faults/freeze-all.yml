---
schema_version: 1
purpose: Freeze all nodes on a duty cycle, as a host that steals CPU would
mechanism: stall
element: processes of the nodes
components: [host, node_process]
targets: all
at: window
after_s: 3
parameters: {frozen_s: 1.2, running_s: 0.6}
inject:
  - {do: cycle, "on": pause, "off": unpause, on_s: $frozen_s, off_s: $running_s}
heal:
  - {do: end_cycle}
check: {do: cycling}
labels:
  - label: send_path
    when: {signal: send_error_ratio, op: ">", value: 0.001}
    also_ok: [distributed_lag]
  - label: distributed_lag
    when: {any: [{signal: send_server_latency_mean, op: ">", value: 0.25},
                 {signal: send_server_latency_p99, op: ">", value: 1},
                 {signal: achieved_rate_ratio, op: "<", value: $offer_met}]}
    also_ok: [server_hot_path]
