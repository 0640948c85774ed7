---
schema_version: 1
purpose: Let followers call elections so early that leaders of slots cannot last
mechanism: wrong-config
element: election timeout
components: [controller, slot_raft]
targets: none
at: run
parameters: {ticks: 3}
run:
  scenario: smoke-default
  node_env: {WK_CLUSTER_SLOT_ELECTION_TICK: $ticks}
labels:
  - label: send_path
    when: {signal: send_error_ratio, op: ">", value: 0.001}
    also_ok: [cold_start]
  - label: distributed_lag
    when: {any: [{signal: send_server_latency_mean, op: ">", value: 0.25},
                 {signal: send_server_latency_p99, op: ">", value: 1},
                 {signal: achieved_rate_ratio, op: "<", value: $offer_met}]}
    also_ok: [server_hot_path]
