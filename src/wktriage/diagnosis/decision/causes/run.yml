---
# Problems with the run itself, such as a missing workload, incomplete evidence, or a failure only on old data. The
# first cause that holds is the verdict.
schema_version: 1
causes:
  - element: baseline_failed
    title: a failed baseline
    component: stack
    when: baseline_passed == false and not seen(is_baseline == true)
    category: {any: baseline_health}
    message:
      - "The baseline run of this stack was not healthy."
    incidents: []
    hypothesis: fix_baseline

  - element: lost_hosts
    title: a run that lost its hosts
    component: none
    when: ended_by == 'lost_hosts'
    category: {any: insufficient_evidence}
    message:
      - "The run ended early. Either the connection to its hosts was lost, or another run took them over."
    incidents: [lost-hosts]
    hypothesis: repeat_run

  - element: interrupted_start
    title: a run that was interrupted before the measurement
    component: none
    when: >-
      collector_window_valid == false and (ended_by == 'user' or ended_by == 'controller')
      and not known(window_seconds) and hosts_lost == 'none'
    category: {any: insufficient_evidence}
    message:
      - "The run ended before the measurement began ({{ interruption }})."
    incidents: [interrupted-start]
    hypothesis: repeat_run

  - element: interrupted
    title: an interrupted run
    component: none
    # Without the simulator's host there is no measured window, whatever the other hosts recorded.
    when: >-
      collector_window_valid == false
      and (ended_by == 'user' or ended_by == 'controller'
      or hosts_lost != 'none' and not known(sim_ever_running))
    category: {any: insufficient_evidence}
    message:
      - "The run ended early ({{ interruption }})."
    incidents: [interrupted-run]
    hypothesis: repeat_run

  - element: simulator_restarted
    title: a restarted simulator
    component: client
    when: sim_restarts > 0
    category: {any: insufficient_evidence}
    message:
      - "The simulator restarted during the run, so this run is invalid."
      - "It restarted {{ sim_restarts | counted('time') }}, and its counters restarted at zero."
    incidents: [r01]
    hypothesis: repeat_run

  - element: window_too_short
    title: a measurement that is too short
    component: none
    when: sim_ever_running == true and counter_intervals < 1 and window_seconds < 20
    category: {any: insufficient_evidence}
    message:
      - >-
        The measurement lasted {{ window_seconds }}, which is too short. The simulator reports its results only every 10
        s.
    incidents: [short-window]
    hypothesis: longer_run

  - element: status_lost
    title: a long gap in the simulator's status
    component: none
    # If the collector itself stalled for 10 s, the gap is not the simulator's fault.
    when: >-
      sim_ever_running == true
      and (status_longest_gap >= 20 or status_coverage < 0.5 and publication_coverage < 0.5)
      and not seen(collector_jitter_p99_ms >= 10000)
    category: {any: insufficient_evidence}
    message:
      - "The simulator did not answer for {{ status_longest_gap }} of the measurement, so this run is invalid."
    incidents: [simpause]
    hypothesis: repeat_run

  - element: window_invalid
    title: an incomplete measurement
    component: none
    when: collector_window_valid == false and sim_ever_running == true
    category: {any: insufficient_evidence}
    message:
      - "The measurement is incomplete, because some samples were not collected."
    incidents: [collector-frozen]
    hypothesis: repeat_run

  - element: old_data
    title: an effect of old data
    component: history
    when: >-
      seen(mode_accumulated == true) and seen(clean_twin_passed == true)
      and (sim_ever_running == false or seen(any_node(node_last_words != 'none'))
      or send_errors > 0 or recv_errors > 0 or achieved_rate_ratio < $offer_met)
    nodes: [node_start_failed == true or node_panics > 0 or node_absent == true, node_never_up == true]
    category: {any: history_sensitive}
    message:
      - "The run fails with data from earlier runs, but passes without that data."
    incidents: [lostmaj]
    hypothesis: accumulated_data

  - element: node_keeps_exiting
    title: a node that keeps exiting at startup
    component: stack
    node: true
    when: seen(node_last_words != 'none')
    category: {any: baseline_health}
    message:
      - >-
        {{ nodes }} {{ keeps }} exiting at startup: {{ node_last_words }}. The error is about
        {{ node_last_words_about }}.
    incidents: [refused]
    hypothesis: fix_node_start

  - element: simulator_keeps_exiting
    title: a simulator that keeps exiting at startup
    component: client
    when: seen(sim_last_words != 'none')
    category: {any: baseline_health}
    message:
      - "The simulator keeps exiting at startup: {{ sim_last_words }}. The error is about {{ sim_last_words_about }}."
    incidents: [workload-refused]
    hypothesis: fix_simulator_start

  # This cause applies to evidence that does not record restarts, such as the output of WuKongIM's own script.
  - element: workload_refused
    title: a workload that the simulator refuses
    component: client
    when: sim_refusal != 'none' and not seen(sim_ever_running == true)
    category: {any: baseline_health}
    message:
      - "The simulator refused its workload: {{ sim_refusal }}."
    incidents: [workload-refused/plain]
    hypothesis: fix_workload

  - element: never_ran
    title: a node or a simulator that never ran
    component: stack
    # If users are connected, a damaged status.jsonl does not prove that the simulator never ran.
    when: >-
      any_node(node_never_up == true)
      or sim_ever_running == false and nodes_expected > 0 and not seen(sim_socket_shortage != 'none')
      and not seen(status_unreadable_rows > 0 and connections_after > 0)
    nodes:
      - node_start_failed == true or node_panics > 0 or node_absent == true
      - node_never_up == true and node_stopped_at_end == true
      - node_never_up == true
    category: {any: baseline_health}
    message:
      - {if: any_node(node_never_up == true), say: "{{ nodes }} did not start."}
      - {if: not seen(any_node(node_never_up == true)), say: "The simulator never ran, so there was no load."}
    incidents: [b01, missing-two, refused/plain]
    hypothesis: bring_up

  - element: workload_differs
    title: a workload that differs from the requested one
    component: client
    when: workload_mismatch > 0
    category: {any: baseline_health}
    message:
      - "The simulator did not run the requested workload. {{ workload_mismatch | counted('setting') }} did not match."
    incidents: [workload-differs]
    hypothesis: fix_workload

  - element: nothing_sent
    title: a simulator that sends nothing
    component: client
    # The simulator publishes its counters every 10 s. A load of less than one message per interval is too low to
    # analyze.
    when: >-
      sim_ever_running == true and send_errors == 0 and window_seconds >= 20
      and (workload_ran == false or offered_rate < 0.1)
    category: {any: baseline_health}
    message:
      - if: offered_rate < 0.1
        say: >-
          The load is too low to analyze. The message rate of all channels together is only {{ offered_rate }}.
      - {if: not seen(offered_rate < 0.1), say: "The simulator ran for {{ window_seconds }} and sent no message."}
    incidents: [tiny-rate]
    hypothesis: raise_rate

  - element: fault_without_effect
    title: a requested fault that did not take effect
    component: none
    when: seen(fault_took_effect == false)
    category: {any: insufficient_evidence}
    message:
      - "The requested fault did not take effect: {{ fault_problem }}."
    incidents: []
    hypothesis: repeat_run
