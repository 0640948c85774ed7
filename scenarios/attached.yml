---
name: attached
purpose: >-
  Observes a running cluster and checks its gateway metrics, without generating load.
isolates: []
duration: 60
mode: accumulated
workload:
  users: 2
  person_channels: 1
  group_channels: 0
  group_members: 2
  rate: "1/s"
  concurrency: 1
  warmup: 0s
  verify_recv: none
success:
  all:
    - {signal: sendack_errors, op: "==", value: 0}
    - {signal: send_server_latency_p99, op: "<=", value: 1.0}
    - {signal: send_server_latency_mean, op: "<=", value: 0.25}
