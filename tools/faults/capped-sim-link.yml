---
schema_version: 1
purpose: Let the simulator send no more than a slow link carries
mechanism: client-link
element: link of the simulator
components: [client]
targets: sim
at: window
after_s: 3
parameters: {rate_kbit: 100}
inject:
  - {do: cap_link, rate_kbit: $rate_kbit}
heal:
  - {do: uncap_link}
check: {do: capped}
labels:
  # A link that no longer carries the simulator's own status leaves hardly a window to judge.
  - label: insufficient_evidence
    when: {signal: publication_coverage, op: "<", value: 0.5}
    also_ok: [client_bottleneck]
    components: [client, none]
  - label: client_bottleneck
    when:
      any: [{signal: send_error_ratio, op: ">", value: 0.001},
            {signal: achieved_rate_ratio, op: "<", value: $offer_met},
            # Receives that fail at the start only are those of any cold start.
            {all: [{signal: recv_error_ratio, op: ">", value: 0.001}, {signal: error_free_tail, op: "<", value: 15}]}]
