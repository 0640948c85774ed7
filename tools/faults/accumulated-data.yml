---
schema_version: 1
purpose: Run on the data that earlier runs left (run the same scenario clean before)
mechanism: accumulated-data
targets: none
at: run
run: {mode: accumulated}
labels:
  - label: history_sensitive
    when: {all: [{signal: clean_twin_passed, op: "==", value: true},
                 {any: [{signal: send_errors, op: ">", value: 0}, {signal: recv_errors, op: ">", value: 0},
                        {signal: workload_ran, op: "==", value: false},
                        {signal: achieved_rate_ratio, op: "<", value: $offer_met}]}]}
