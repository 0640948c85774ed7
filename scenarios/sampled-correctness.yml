---
name: sampled-correctness
purpose: >-
  Checks that users on all nodes receive the right messages in order and can read them later.
isolates: []
duration: 60
mode: clean
verifying_client: true
workload:
  users: 40
  person_channels: 10
  group_channels: 3
  group_members: 12
  rate: "0.5/s"
  concurrency: 16
  warmup: 10s
  verify_recv: sampled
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
