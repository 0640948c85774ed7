---
schema_version: 1
purpose: Let other processes of the host fsync on the volume that holds the data
mechanism: disk-contention
element: data device
components: [host, storage_commit]
targets: none
at: window
after_s: 3
parameters: {hogs: 8}
inject:
  - {do: hog, kind: disk, count: $hogs, seconds: 600}
heal:
  - {do: end_hogs}
check: {do: hogged}
labels:
  - label: send_path
    when: {signal: send_error_ratio, op: ">", value: 0.001}
    also_ok: [local_capacity, server_hot_path]
  - label: server_hot_path
    when: {any: [{signal: send_server_latency_mean, op: ">", value: 0.25},
                 {signal: send_server_latency_p99, op: ">", value: 1},
                 {signal: achieved_rate_ratio, op: "<", value: $offer_met}]}
    also_ok: [local_capacity, distributed_lag]
