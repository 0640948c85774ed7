---
schema_version: 1
purpose: Offer more than the simulator's own concurrency can have in flight
mechanism: client-limit
element: concurrency of the simulator
components: [client]
targets: none
at: run
parameters: {concurrency: 1}
run:
  scenario: custom
  users: 500
  person_channels: 250
  group_channels: 0
  rate: 1/s
  concurrency: $concurrency
labels:
  - label: client_bottleneck
    when: {signal: achieved_rate_ratio, op: "<", value: $offer_met}
