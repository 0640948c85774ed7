---
name: group-fanout
purpose: >-
  Sends only to group channels, to test subscriber lookup and fan-out across nodes.
isolates: []
duration: 60
mode: clean
workload:
  users: 500
  person_channels: 0
  group_channels: 250
  group_members: 10
  rate: "1/s"
  concurrency: 256
  warmup: 10s
  verify_recv: none
success:
  all:
    - {signal: sim_ever_running, op: "==", value: true}
    - {signal: counters_moved, op: "==", value: true}
    - {signal: send_errors, op: "==", value: 0}
    - {signal: recv_errors, op: "==", value: 0}
    - {signal: achieved_rate_ratio, op: ">=", value: $offer_met}
    # Detects a temporary stall, even if the average rate recovers afterwards.
    - {signal: worst_achieved_rate_ratio, op: ">=", value: 0.8}
    # In seconds. The limits are high because healthy clusters on small machines reach 0.15 s.
    - {signal: send_server_latency_p99, op: "<=", value: 1.0}
    - {signal: send_server_latency_mean, op: "<=", value: 0.25}
