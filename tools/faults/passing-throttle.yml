---
schema_version: 1
purpose: Give one node too little CPU for a part of the window
mechanism: cpu-quota
element: CPU quota of the node
components: [node_process]
targets: nodes:1
at: window
after_s: 5
for_s: 20
parameters: {cpus: 0.05}
inject:
  - {do: update, cpus: $cpus}
heal:
  - {do: update, cpus: 0}
check: {do: limited, cpus: $cpus}
labels:
  - label: send_path
    when: {signal: send_error_ratio, op: ">", value: 0.001}
    also_ok: [server_hot_path, distributed_lag]
    names_target: true
  - label: server_hot_path
    when: {any: [{signal: send_server_latency_mean, op: ">", value: 0.25},
                 {signal: send_server_latency_p99, op: ">", value: 1},
                 {signal: achieved_rate_ratio, op: "<", value: $offer_met}]}
    also_ok: [distributed_lag]
    names_target: true
