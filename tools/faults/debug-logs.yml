---
schema_version: 1
purpose: Let the nodes log everything onto a volume that is nearly full
mechanism: debug-logs
element: space on the data volume
components: [storage_commit]
targets: none
at: window
after_s: 3
volume_mb: 6000
parameters: {leave_mb: 8.0}
run:
  node_env: {WK_LOG_LEVEL: debug}
inject:
  - {do: fill, leave_mb: $leave_mb}
heal:
  - {do: unfill}
check: {do: full, leave_mb: 1}
labels:
  - label: send_path
    when: {signal: send_errors, op: ">", value: 0}
    also_ok: [online_churn, local_capacity]
  - label: server_hot_path
    when: {any: [{signal: send_server_latency_mean, op: ">", value: 0.25},
                 {signal: send_server_latency_p99, op: ">", value: 1},
                 {signal: achieved_rate_ratio, op: "<", value: $offer_met}]}
    also_ok: [local_capacity, distributed_lag]
