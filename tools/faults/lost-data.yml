---
schema_version: 1
purpose: Start one node of an old cluster on an empty volume (run the same scenario clean before)
mechanism: lost-data
targets: nodes:1
at: created
after_s: 0
run: {mode: accumulated}
inject:
  - {do: lose_data}
check: {do: started_empty}
labels:
  - label: history_sensitive
    when: {all: [{signal: clean_twin_passed, op: "==", value: true},
                 {any: [{signal: send_errors, op: ">", value: 0}, {signal: recv_errors, op: ">", value: 0},
                        {signal: workload_ran, op: "==", value: false},
                        {signal: achieved_rate_ratio, op: "<", value: $offer_met}]}]}
    also_ok: [baseline_health]
  - label: baseline_health
    when: {signal: workload_ran, op: "==", value: false}
