---
schema_version: 1
purpose: Let the nodes run on far more processors than their CPU quota has
mechanism: many-processors
element: processors of the Go runtime
components: [host, node_process]
targets: all
at: window
after_s: 3
parameters: {cpus: 0.3}
run:
  node_env: {GOMAXPROCS: 64}
inject:
  - {do: update, cpus: $cpus}
heal:
  - {do: update, cpus: 0}
check: {do: limited, cpus: $cpus}
labels:
  - label: send_path
    when: {signal: send_error_ratio, op: ">", value: 0.001}
    also_ok: [local_capacity, server_hot_path]
  - label: local_capacity
    when: {any: [{signal: send_server_latency_mean, op: ">", value: 0.25},
                 {signal: send_server_latency_p99, op: ">", value: 1},
                 {signal: achieved_rate_ratio, op: "<", value: $offer_met}]}
    also_ok: [server_hot_path]
