---
schema_version: 1
purpose: Inject nothing, to see whether a healthy run is called healthy
mechanism: none
targets: none
at: run
labels:
  - label: healthy
    when:
      all:
        - {signal: send_errors, op: "==", value: 0}
        - {signal: recv_errors, op: "==", value: 0}
        - {signal: achieved_rate_ratio, op: ">=", value: 0.98}
  - label: cold_start
    when:
      all:
        - any: [{signal: send_errors, op: ">", value: 0}, {signal: recv_errors, op: ">", value: 0}]
        - {signal: error_free_tail, op: ">=", value: 15}
    also_ok: [delivery_path]
  - label: local_capacity
    when:
      all:
        - {signal: achieved_rate_ratio, op: "<", value: $offer_met}
        - {signal: host_cpu_busy, op: ">=", value: 0.9}
    also_ok: [server_hot_path]
