---
schema_version: 1
purpose: Give the simulator too little CPU to make its own load
mechanism: client-limit
element: CPU quota of the simulator
components: [client]
targets: sim
at: window
after_s: 3
parameters: {cpus: 0.03}
inject:
  - {do: update, cpus: $cpus}
heal:
  - {do: update, cpus: 0}
check: {do: limited, cpus: $cpus}
labels:
  - label: client_bottleneck
    when: {signal: achieved_rate_ratio, op: "<", value: $offer_met}
