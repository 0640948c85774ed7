---
name: custom
purpose: >-
  Only what the caller gives; values that are not given are those of the compose file, without channels.
isolates: []
duration: 60
mode: clean
workload:
  users: 1
  person_channels: 0
  group_channels: 0
  group_members: 10
  rate: "0.25/s"
  concurrency: 128
  warmup: 10s
  verify_recv: none
success:
  all:
    - {signal: sim_ever_running, op: "==", value: true}
    - {signal: counters_moved, op: "==", value: true}
    - {signal: send_errors, op: "==", value: 0}
    - {signal: recv_errors, op: "==", value: 0}
    - {signal: achieved_rate_ratio, op: ">=", value: $offer_met}
    # A stall that is made up for later is still a stall.
    - {signal: worst_achieved_rate_ratio, op: ">=", value: 0.8}
    # Generous on purpose: shared disks and small machines reach 0.15 s when healthy (seconds).
    - {signal: send_server_latency_p99, op: "<=", value: 1.0}
    - {signal: send_server_latency_mean, op: "<=", value: 0.25}
