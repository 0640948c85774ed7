---
name: huge-group
purpose: >-
  Sends to one group with 1000 online members.
isolates: []
duration: 30
mode: clean
workload:
  users: 1000
  person_channels: 0
  group_channels: 1
  group_members: 1000
  rate: "4/s"
  concurrency: 256
  warmup: 2s
  verify_recv: sampled
wkbench: {}
success:
  all:
    - {signal: sim_ever_running, op: "==", value: true}
    - {signal: counters_moved, op: "==", value: true}
    - {signal: send_errors, op: "==", value: 0}
    - {signal: recv_errors, op: "==", value: 0}
    - {signal: achieved_rate_ratio, op: ">=", value: $offer_met}
    - {signal: worst_achieved_rate_ratio, op: ">=", value: 0.8}
    - {signal: client_unsent_ratio, op: "<=", value: 0.048}
    # The limits of WuKongIM's own cloud scenarios (docker/sim/cloud-small.yaml), in seconds.
    - {signal: client_latency_p99, op: "<=", value: 1.0}
    - {signal: client_receive_p99, op: "<=", value: 2.0}
