---
schema_version: 1
purpose: Give one node a data device that takes few writes a second
mechanism: slow-volume
element: data device of the node
components: [storage_commit]
targets: nodes:1
at: window
after_s: 3
parameters: {iops: 20}
inject:
  - {do: throttle_writes, iops: $iops}
heal:
  - {do: throttle_writes, iops: 0}
check: {do: writing_slowly, iops: $iops}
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
