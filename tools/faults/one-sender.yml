---
schema_version: 1
purpose: Ask two users of one channel for a rate that a sender waiting for each sendack cannot reach
mechanism: wrong-workload
element: senders of the workload
components: [client]
targets: none
at: run
parameters: {rate: 1000/s}
run:
  scenario: custom
  users: 2
  person_channels: 1
  group_channels: 0
  rate: $rate
  concurrency: 256
labels:
  - label: client_bottleneck
    when: {signal: achieved_rate_ratio, op: "<", value: $offer_met}
