---
schema_version: 1
purpose: Freeze one node on a duty cycle, as a starved VM or long collections of garbage would
mechanism: stall
element: process of the node
components: [node_process]
targets: nodes:1
at: window
after_s: 3
parameters: {frozen_s: 1.5, running_s: 0.5}
inject:
  - {do: cycle, "on": pause, "off": unpause, on_s: $frozen_s, off_s: $running_s}
heal:
  - {do: end_cycle}
check: {do: cycling}
labels:
  - label: send_path
    when: {signal: send_error_ratio, op: ">", value: 0.001}
    also_ok: [distributed_lag]
    names_target: true
  - label: distributed_lag
    when: {any: [{signal: send_server_latency_mean, op: ">", value: 0.25},
                 {signal: send_server_latency_p99, op: ">", value: 1},
                 {signal: achieved_rate_ratio, op: "<", value: $offer_met}]}
    also_ok: [server_hot_path]
    names_target: true
