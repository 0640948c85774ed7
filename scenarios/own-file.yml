---
name: own-file
purpose: >-
  Runs the workload and limits from your wkbench file (--wkbench-scenario FILE).
isolates: []
duration: 30
mode: clean
workload:
  users: 2
  person_channels: 1
  group_channels: 0
  group_members: 2
  rate: "1/s"
  concurrency: 1
  warmup: 0s
  verify_recv: none
wkbench: {}
success:
  all:
    - {signal: sim_ever_running, op: "==", value: true}
    - {signal: counters_moved, op: "==", value: true}
    - {signal: connect_error_ratio, op: "<=", value: 0}
    - {signal: send_error_ratio, op: "<=", value: 0}
    - {signal: recv_error_ratio, op: "<=", value: 0}
    # Defaults for a file that sets no such limits, because wkbench alone would pass any run.
    - {signal: client_unsent_ratio, op: "<=", value: 0.048}
    - {signal: client_latency_p99, op: "<=", value: 1.0}
    - {signal: client_receive_p99, op: "<=", value: 2.0}
