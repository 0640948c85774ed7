---
schema_version: 1
purpose: Stop one of three nodes before the load begins, so that the others serve all users
mechanism: never-up
element: node that was not started
components: [node_process, stack]
targets: nodes:1
at: start
after_s: 0
inject:
  - {do: verb, verb: stop}
check: {do: state, equals: exited}
labels:
  - {label: baseline_health, when: {signal: achieved_rate_ratio, op: "<", value: $offer_met}, names_target: true}
  - {label: baseline_health, when: {signal: workload_ran, op: "==", value: false}, names_target: true}
