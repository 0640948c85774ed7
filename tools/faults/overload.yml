---
schema_version: 1
purpose: Offer more than this host can carry
mechanism: overload
element: CPU of the host
components: [host]
targets: none
at: run
parameters: {rate: 6/s}
run:
  scenario: custom
  users: 500
  person_channels: 250
  group_channels: 250
  group_members: 10
  rate: $rate
  concurrency: 256
labels:
  - label: local_capacity
    when: {signal: send_error_ratio, op: ">", value: 0.001}
    also_ok: [send_path]
  - label: local_capacity
    when: {signal: achieved_rate_ratio, op: "<", value: $offer_met}
    also_ok: [server_hot_path]
