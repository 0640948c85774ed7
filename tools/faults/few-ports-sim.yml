---
schema_version: 1
purpose: Leave the simulator fewer ports than its connections to one node need
mechanism: client-ports
element: ports of the simulator
components: [client]
targets: sim
at: start
after_s: 0
for_s: 600
run: {evidence_ready_timeout: 60}
parameters: {ports: 40}
inject:
  - {do: port_range, ports: $ports}
heal:
  - {do: port_range_off}
check: {do: ports_narrowed}
labels:
  - label: client_bottleneck
    when: {signal: workload_ran, op: "==", value: false}
    also_ok: [baseline_health]
  - label: client_bottleneck
    when:
      any: [{signal: send_error_ratio, op: ">", value: 0.001},
            {signal: achieved_rate_ratio, op: "<", value: $offer_met}]
