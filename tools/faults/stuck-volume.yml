---
schema_version: 1
purpose: Let every write to the volume of all nodes wait for some seconds, as a lost storage path would
mechanism: stuck-volume
element: data volume
components: [storage_commit]
targets: none
at: window
after_s: 8
parameters: {stuck_s: 20.0}
for_s: $stuck_s
volume_mb: 6000
inject:
  - {do: stick}
heal:
  - {do: unstick}
check: {do: stuck}
labels:
  - label: send_path
    when: {signal: send_error_ratio, op: ">", value: 0.001}
    also_ok: [server_hot_path]
  - label: server_hot_path
    when: {any: [{signal: send_server_latency_mean, op: ">", value: 0.25},
                 {signal: send_server_latency_p99, op: ">", value: 1},
                 {signal: achieved_rate_ratio, op: "<", value: $offer_met}]}
    also_ok: [send_path, distributed_lag]
