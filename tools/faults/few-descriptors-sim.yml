---
schema_version: 1
purpose: Leave the simulator fewer descriptors than it has users
mechanism: client-descriptors
element: descriptors of the simulator
components: [client]
targets: sim
at: start
after_s: 0
for_s: 600
run: {evidence_ready_timeout: 60}
parameters: {count: 100}
inject:
  - {do: limit_descriptors, count: $count}
heal:
  - {do: unlimit_descriptors}
check: {do: descriptors_exhausted}
labels:
  - label: client_bottleneck
    when: {signal: workload_ran, op: "==", value: false}
    also_ok: [baseline_health]
  - label: client_bottleneck
    when:
      any: [{signal: send_error_ratio, op: ">", value: 0.001},
            {signal: achieved_rate_ratio, op: "<", value: $offer_met}]
