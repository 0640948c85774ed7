---
schema_version: 1
purpose: Give the nodes a memory limit near their live heap, so that their garbage collectors never rest
mechanism: collector
element: garbage collector of the nodes
components: [node_process]
targets: none
at: run
parameters: {limit: 40MiB}
run:
  scenario: smoke-default
  node_env: {GOMEMLIMIT: $limit}
labels:
  - label: send_path
    when: {signal: send_error_ratio, op: ">", value: 0.001}
    also_ok: [server_hot_path]
  - label: server_hot_path
    when: {any: [{signal: send_server_latency_mean, op: ">", value: 0.25},
                 {signal: send_server_latency_p99, op: ">", value: 1},
                 {signal: achieved_rate_ratio, op: "<", value: $offer_met}]}
    also_ok: [local_capacity]
