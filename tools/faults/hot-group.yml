---
schema_version: 1
purpose: Send all messages to a few groups that every user is a member of
mechanism: fan-out
element: members of one group
components: [channel_append, delivery]
targets: none
at: run
parameters: {rate: 8/s}
run:
  scenario: custom
  users: 300
  person_channels: 0
  group_channels: 4
  group_members: 300
  rate: $rate
  concurrency: 256
labels:
  - label: delivery_path
    when: {signal: recv_errors, op: ">", other_signal: send_errors}
    also_ok: [local_capacity, server_hot_path]
  - label: send_path
    when: {signal: send_error_ratio, op: ">", value: 0.001}
    also_ok: [local_capacity, server_hot_path]
  - label: local_capacity
    when: {any: [{signal: send_server_latency_mean, op: ">", value: 0.25},
                 {signal: send_server_latency_p99, op: ">", value: 1},
                 {signal: achieved_rate_ratio, op: "<", value: $offer_met}]}
    also_ok: [server_hot_path, delivery_path, client_bottleneck]
