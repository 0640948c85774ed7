---
schema_version: 1
purpose: Let other processes of the host compete for its CPU
mechanism: foreign-load
element: CPU of the host
components: [host]
targets: none
at: window
after_s: 3
parameters: {hogs: 8, kind: cpu}
inject:
  - {do: hog, kind: $kind, count: $hogs, seconds: 600}
heal:
  - {do: end_hogs}
check: {do: hogged}
labels:
  - label: local_capacity
    when: {signal: send_error_ratio, op: ">", value: 0.001}
    also_ok: [send_path]
  - label: local_capacity
    when: {any: [{signal: send_server_latency_mean, op: ">", value: 0.25},
                 {signal: send_server_latency_p99, op: ">", value: 1},
                 {signal: achieved_rate_ratio, op: "<", value: $offer_met}]}
