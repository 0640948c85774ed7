---
schema_version: 1
purpose: Send to many cold channels at once, without any warm-up
mechanism: cold-start
element: cold channels
components: [channel_append]
targets: none
at: run
parameters: {groups: 800, rate: 1/s}
run:
  scenario: custom
  users: 500
  person_channels: 0
  group_channels: $groups
  group_members: 10
  rate: $rate
  concurrency: 256
  warmup: 0s
labels:
  - label: cold_start
    when: {all: [{signal: send_error_ratio, op: ">", value: 0.001},
                 {signal: error_free_tail, op: ">=", value: 15}]}
    also_ok: [send_path]
  - label: local_capacity
    when: {signal: achieved_rate_ratio, op: "<", value: $offer_met}
    also_ok: [cold_start, server_hot_path]
    components: [channel_append, host]
