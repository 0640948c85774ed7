---
schema_version: 1
purpose: Give all nodes too little CPU, as an undersized host would
mechanism: cpu-quota
element: CPU quota of the nodes
components: [host, node_process]
targets: all
at: window
after_s: 3
parameters: {cpus: 0.15}
inject:
  - {do: update, cpus: $cpus}
heal:
  - {do: update, cpus: 0}
check: {do: limited, cpus: $cpus}
labels:
  - label: send_path
    when: {signal: send_error_ratio, op: ">", value: 0.001}
    also_ok: [local_capacity]
  - label: local_capacity
    when: {any: [{signal: send_server_latency_mean, op: ">", value: 0.25},
                 {signal: send_server_latency_p99, op: ">", value: 1},
                 {signal: achieved_rate_ratio, op: "<", value: $offer_met}]}
    also_ok: [server_hot_path]
