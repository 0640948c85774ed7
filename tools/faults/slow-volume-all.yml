---
schema_version: 1
purpose: Give all nodes data devices that take few writes a second
mechanism: slow-volume
element: data device
components: [storage_commit]
targets: all
at: window
after_s: 3
parameters: {iops: 40}
inject:
  - {do: throttle_writes, iops: $iops}
heal:
  - {do: throttle_writes, iops: 0}
check: {do: writing_slowly, iops: $iops}
labels:
  - label: send_path
    when: {signal: send_error_ratio, op: ">", value: 0.001}
    also_ok: [server_hot_path]
  - label: server_hot_path
    when: {any: [{signal: send_server_latency_mean, op: ">", value: 0.25},
                 {signal: send_server_latency_p99, op: ">", value: 1},
                 {signal: achieved_rate_ratio, op: "<", value: $offer_met}]}
    also_ok: [distributed_lag]
