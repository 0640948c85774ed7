---
# What to try next for each cause: a hypothesis and the one experiment that can refute it. Texts are Jinja:
# {{ nodes }} are the nodes at fault, words such as {{ is }} and {{ its }} agree with them, and {{ a_signal }} is its
# value in the run.
# The `kind` of an experiment says what it changes. `workload` and `config` change a knob. `state` changes something
# else: `person` describes the manual step, and `check` is true in the next run if that step was done. `recur` repeats
# the run unchanged, `unset` removes a node setting, `own` resets one workload value to the scenario's value, and `none`
# needs no run.
# expect: what the run shows if the hypothesis is right.
schema_version: 1
hypotheses:
  # the run itself
  repeat_run:
    statement: Something outside the stack disturbed the run. An undisturbed run will give a valid result.
    falsification_test: Repeat the run unchanged. The hypothesis is wrong if the run is disturbed again.
    experiment: {kind: recur}
    expected_result: The measurement completes and produces a verdict.
    stop_condition: Stop after the second disturbed run. Look at the simulator's log and memory.
  collect_more:
    statement: The problem in this file persists and affects users.
    falsification_test: >-
      Collect evidence on all nodes while the problem lasts. The hypothesis is wrong if the verdict names another cause.
    experiment:
      kind: state
      variable: evidence
      from: one file
      to: one minute of data from all nodes
      duration: 60
      person: >-
        While the problem lasts, collect metrics, logs, CPU and heap profiles and several goroutine dumps of every node.
      check: window_seconds >= 20
    expected_result: The run produces a verdict about the cluster.
    stop_condition: Stop when a measurement has captured the problem.
  pasted_crash:
    statement: This crash is what users noticed.
    falsification_test: Remove its cause, and start the process again. The hypothesis is wrong if the problem persists.
    experiment:
      kind: state
      variable: the crash
      from: occurs
      to: does not
      person: Remove the cause of the crash.
      check: run_failed == false
    expected_result: The process keeps running.
    stop_condition: Stop if the problem persists although the crash is gone.
  measure_servers:
    statement: The servers are slow under this load, and not the load generator.
    falsification_test: >-
      Collect the servers' metrics under the same load. The hypothesis is wrong if the servers answer in time.
    experiment:
      kind: state
      variable: evidence
      from: the clients' report
      to: one minute of data from all nodes
      duration: 60
      person: >-
        Start the same load again, and collect the nodes' metrics and profiles meanwhile. Alternatively, pass
        --wkbench-scenario FILE to run your scenario on a cluster that wktriage starts.
      check: send_server_latency_mean > 0
    expected_result: The verdict names the slow stage.
    stop_condition: Stop when a measurement has captured the problem.
  longer_run:
    statement: The window is too short for the simulator's counters, which it publishes every 10 s.
    falsification_test: Run for 60 s. The hypothesis is wrong if the counters still do not move.
    experiment: {kind: state, variable: duration, from: too short, to: 60 s, duration: 60}
    expected_result: The run produces a verdict about the cluster.
    stop_condition: Stop when one window of 60 s has no counters.
  fix_baseline:
    statement: The cause of the baseline failure also affects every other scenario on this stack.
    falsification_test: The hypothesis is wrong if smoke-default is healthy without any change to the stack.
    experiment:
      kind: state
      variable: cause that the baseline's report names
      from: present
      to: removed
      scenario: smoke-default
      person: Fix the cause shown in the baseline's report.
      check: run_failed == false
    expected_result: smoke-default is healthy. Only then run the requested scenario.
    stop_condition: Do not start a high-rate run until smoke-default is healthy.
  fix_workload:
    statement: The simulator refuses the workload, or runs one that differs from the requested one.
    falsification_test: The hypothesis is wrong if the configuration is correct, and the problem persists.
    experiment:
      kind: state
      variable: configuration of the simulator
      from: wrong
      to: correct
      person: Correct the configuration of the simulator (dev-sim.yaml or the WK_SIM_ variables).
      check: workload_mismatch == 0
    expected_result: The simulator runs with exactly the requested values.
    stop_condition: Stop as soon as the simulator refuses to start.
  raise_rate:
    statement: The requested rate is too low to see anything.
    falsification_test: Raise only the rate. The hypothesis is wrong if the simulator still sends nothing.
    experiment: {kind: workload, knob: rate, factor: 10, least: 0.25}
    expected_result: The simulator sends at least 95 % of the load.
    stop_condition: Stop at the first error.
    expect: achieved_rate_ratio >= 0.95
  bring_up:
    statement: The load never started because {{ nodes }} did not come up.
    falsification_test: The hypothesis is wrong if every node is ready, and the simulator still does not run.
    experiment:
      kind: state
      variable: start of {{ nodes }}
      from: fails
      to: succeeds
      scenario: smoke-default
      person: Read the logs of {{ nodes }}, and fix the startup error.
      check: nodes_never_up == 0
    expected_result: The simulator runs smoke-default, and the run is healthy.
    stop_condition: Stop when a node's log says why it refuses to start. Fix that first.
  fix_node_start:
    statement: The last error logged by {{ nodes }} explains the failed start.
    falsification_test: Fix the reported problem. The hypothesis is wrong if a node still exits with the same error.
    experiment:
      kind: state
      variable: start of {{ nodes }}
      from: fails
      to: succeeds
      person: Fix the startup error of {{ nodes }}. The error is about {{ node_last_words_about }}.
      check: nodes_never_up == 0
    expected_result: Every node starts.
    stop_condition: Stop when a node exits with a different error.
  fix_simulator_start:
    statement: The last error logged by the simulator explains the failed start.
    falsification_test: >-
      Fix the reported problem. The hypothesis is wrong if the simulator still exits with the same error.
    experiment:
      kind: state
      variable: start of the simulator
      from: fails
      to: succeeds
      person: Fix the startup error, which is about {{ sim_last_words_about }}.
      check: sim_ever_running == true
    expected_result: The simulator runs.
    stop_condition: Stop when the simulator exits with a different error.
  refused_setting:
    statement: The nodes refuse to start because of the setting {{ setting }}.
    falsification_test: >-
      Remove {{ setting }} and change nothing else. The hypothesis is wrong if a node still refuses to start.
    experiment: {kind: unset}
    expected_result: Every node starts.
    stop_condition: Stop when a node's log names another reason.
  accumulated_data:
    statement: This run fails because of data from earlier runs, not because of the load.
    falsification_test: The hypothesis is wrong if the same run on a clean stack also fails.
    experiment: {kind: state, variable: mode, from: accumulated, to: clean, mode: clean}
    expected_result: The clean run passes. Do not compare the performance of the two runs.
    stop_condition: Stop after two clean runs with the same outcome.
  unexplained:
    statement: No known cause explains this, or the evidence that would decide is missing.
    falsification_test: Repeat the run unchanged. The hypothesis is wrong if the run meets its criteria.
    experiment: {kind: recur}
    expected_result: The run fails again, in the same stage and on the same node.
    stop_condition: Stop after one more run. If it fails again, this is a new kind of problem.
  unchecked:
    statement: The run is healthy, but a required check could not be made.
    falsification_test: >-
      Repeat the run so that every check can be made. The hypothesis is wrong if a check finds a problem.
    experiment: {kind: recur}
    expected_result: Every check is made, and the run is healthy.
    stop_condition: Stop if the same evidence is missing again. The report explains why it is missing.
  still_healthy:
    statement: This stack can handle this workload. Nothing needs to change.
    falsification_test: Repeat the run unchanged. The hypothesis is wrong if the run misses a criterion.
    experiment: {kind: none, variable: none needed, from: healthy, to: healthy}
    expected_result: The next run is also healthy.
    stop_condition: Stop at the first missed criterion.
  shipped_setting:
    statement: The setting {{ setting }} = {{ value }} causes this. The default is {{ shipped }}.
    falsification_test: >-
      Remove {{ setting }} and change nothing else. The hypothesis is wrong if the run fails as before.
    experiment: {kind: unset}
    expected_result: With the default value the run meets the criterion that it missed.
    stop_condition: Stop when a new kind of error appears.
  own_workload:
    statement: The workload's {{ setting }} = {{ value }} causes this. The scenario has {{ shipped }}.
    falsification_test: >-
      Set {{ setting }} back to {{ shipped }} and change nothing else. The hypothesis is wrong if the run fails as
      before.
    experiment: {kind: own}
    expected_result: With the scenario's value the run meets the criterion that it missed.
    stop_condition: Stop when a new kind of error appears.

  # the simulator
  raise_concurrency:
    statement: The simulator's limit on messages in flight holds the rate down, not the servers.
    falsification_test: Raise only the concurrency. The hypothesis is wrong if the rate stays the same.
    experiment: {kind: workload, knob: concurrency, factor: 16, least: 128}
    expected_result: At least 95 % of the load is sent ({{ achieved_rate_ratio }} now).
    stop_condition: Stop at the first error, or when the simulator reaches its CPU limit.
    expect: achieved_rate_ratio >= 0.95
  more_senders:
    statement: >-
      Each channel has one message in flight at a time, and there are too few channels for this rate. The servers are
      not the limit.
    falsification_test: >-
      Spread the same load over ten times as many channels. The hypothesis is wrong if the rate stays the same.
    experiment:
      kind: state
      variable: channels that the load is spread over
      from: too few
      to: ten times as many
      spread: 10
      person: Spread the same load over ten times as many channels.
      check: in_flight_limit_binds == false
    expected_result: At least 95 % of the load is sent.
    stop_condition: Stop at the first error.
  spread_channels:
    statement: The rate of a single channel is the limit. The cluster sustains a higher rate over several channels.
    falsification_test: >-
      Spread the same load over ten times as many channels. The hypothesis is wrong if send latency does not improve.
    experiment:
      kind: state
      variable: channels that the load is spread over
      from: few
      to: ten times as many
      spread: 10
      person: Spread the same load over ten times as many channels.
      check: sends_in_servers_per_channel < 2
    expected_result: The run meets its criteria.
    stop_condition: Stop at the first error.
  raise_client_cpu:
    statement: The simulator lacks CPU. The servers are not the limit.
    falsification_test: >-
      Give the simulator more CPU and change nothing else. The hypothesis is wrong if the send rate does not improve.
    experiment:
      kind: state
      variable: CPU of the simulator
      from: used up
      to: twice as much
      person: Raise the CPU limit of the simulator, or run it on a machine with more CPU.
      check: sim_cpu_of_limit <= 0.7
    expected_result: At least 95 % of the load is sent, and the servers are as fast as before.
    stop_condition: Stop at the first error.
  keep_workers:
    statement: A worker of the load generator was lost. The servers are not the limit.
    falsification_test: The hypothesis is wrong if all workers run to the end, and the send rate does not improve.
    experiment:
      kind: state
      variable: workers of the load generator
      from: one is lost
      to: all run to the end
      person: To find out why the worker exited, check its host and its log in logs/compose.
      check: workers_lost == 'none'
    expected_result: At least 95 % of the load is sent.
    stop_condition: Stop at the first error.
  gate_workers:
    statement: A process of the gate's load generator is held up. The servers are not the limit.
    falsification_test: >-
      The hypothesis is wrong if workers and coordinator run without a limit, and the gate fails in the same way.
    experiment:
      kind: state
      variable: processes of the load generator
      from: held up
      to: running freely
      person: Look for a CPU limit on the wkbench processes, or a change in internal/bench. Then run the gate again.
      check: gate_passed == true
    expected_result: The gate passes.
    stop_condition: Stop when the gate fails in the same way on another machine.
  gate_hot_creations:
    statement: The gate misses its limit for hot sends because it counts sends that create a group as hot.
    falsification_test: >-
      The hypothesis is wrong if every group gets a message before the measurement, and hot sends are just as slow.
    experiment:
      kind: state
      variable: groups that are new after the warm-up
      from: many
      to: none
      person: >-
        Let the gate count the first send to a group as cold. Until then, raise --warmup-seconds or --send-rate, so that
        the warm-up reaches all groups.
      check: gate_hot_over_p99 <= 0.01 or gate_hot_over_p95 <= 0.05
    expected_result: The hot sends meet their limit.
    stop_condition: Stop when the slow hot sends no longer create channels.
  more_client_sockets:
    statement: The simulator has no file descriptor or port left. The servers are not the limit.
    falsification_test: The hypothesis is wrong if descriptors and ports are free, and the send rate does not improve.
    experiment:
      kind: state
      variable: descriptors and ports of the simulator
      from: used up
      to: twice as many
      person: Raise the simulator's open file limit, and widen its local port range.
      check: sim_descriptors_used <= 0.7
    expected_result: At least 95 % of the load is sent, and no send fails.
    stop_condition: Stop when a node runs out of descriptors itself.
  longer_warmup:
    statement: The errors come from channels that are used for the first time after the warm-up.
    falsification_test: Extend only the warm-up. The hypothesis is wrong if the early errors remain.
    experiment: {kind: workload, knob: warmup, to: 40s}
    expected_result: Nothing fails, not even at the start of the window.
    stop_condition: Stop after one run with errors after the first third of the window.
    expect: error_intervals_ratio <= 0.01
    attached: early_channels
  early_channels:
    statement: Messages wait because they are the first ones in their channels.
    falsification_test: >-
      The hypothesis is wrong if hardly any message is the first one in its channel, and messages wait just as long.
    experiment:
      kind: state
      variable: channels created by a waiting message
      from: many
      to: few
      person: >-
        If this load is meant to create channels, use a separate latency limit for their first sends. To analyze the
        other sends, measure when few channels are being created.
      check: channel_metadata_created_ratio <= 0.1
    expected_result: A send takes less than 250 ms.
    stop_condition: Stop after one run without new channels.

  # what the verifying client found
  lost_messages:
    statement: >-
      The servers acknowledge a message before a quorum has stored it, or omit it when they read the history.
    falsification_test: &anomaly_remains >-
      Correct only that code in a test build. The hypothesis is wrong if the client reports the same anomaly.
    experiment:
      kind: state
      variable: code that stores and reads messages
      from: as it is
      to: corrected
      person: Check that a quorum stores each message before its SENDACK, and that reads skip none.
      check: lost_messages == 0
    expected_result: &anomaly_gone The verifying client no longer reports this anomaly.
    stop_condition: &other_anomaly Stop if the client reports another anomaly, and investigate that one.
  messages_stored_twice:
    statement: The servers do not recognize every retry by its client_msg_no.
    falsification_test: *anomaly_remains
    experiment:
      kind: state
      variable: code that detects retries
      from: as it is
      to: corrected
      person: Check how the append path detects a retry by client_msg_no, also after a restart.
      check: messages_stored_twice == 0
    expected_result: *anomaly_gone
    stop_condition: *other_anomaly
  divergent_messages:
    statement: The replicas of a channel differ, or a node changes the history when it serves a read.
    falsification_test: *anomaly_remains
    experiment:
      kind: state
      variable: code that replicates and reads messages
      from: as it is
      to: corrected
      person: Compare the cited reads, and check how the deviating node replicates and reads.
      check: divergent_messages == 0
    expected_result: *anomaly_gone
    stop_condition: *other_anomaly
  sequence_conflicts:
    statement: >-
      The servers assign a sequence number twice, or report a number that differs from the stored one.
    falsification_test: *anomaly_remains
    experiment:
      kind: state
      variable: code that assigns sequence numbers
      from: as it is
      to: corrected
      person: Check where the sequence number in the cited events is assigned and copied.
      check: sequence_conflicts == 0
    expected_result: *anomaly_gone
    stop_condition: *other_anomaly
  wrong_receivers:
    statement: The servers map a message to the wrong user, session or channel.
    falsification_test: *anomaly_remains
    experiment:
      kind: state
      variable: code that selects receivers
      from: as it is
      to: corrected
      person: Check how the delivery path maps the members of a channel to their sessions.
      check: wrong_receivers == 0
    expected_result: *anomaly_gone
    stop_condition: *other_anomaly
  wrong_payloads:
    statement: The servers overwrite or mix up the content of messages.
    falsification_test: *anomaly_remains
    experiment:
      kind: state
      variable: code that copies payloads
      from: as it is
      to: corrected
      person: Look for a buffer or batch entry that is shared between messages or reused too early.
      check: wrong_payloads == 0
    expected_result: *anomaly_gone
    stop_condition: *other_anomaly
  membership_violations:
    statement: A node keeps using a cached list of a group's members after the list has changed.
    falsification_test: *anomaly_remains
    experiment:
      kind: state
      variable: code that caches members
      from: as it is
      to: corrected
      person: Check that a membership change invalidates each cache of subscribers on every node.
      check: membership_violations == 0
    expected_result: *anomaly_gone
    stop_condition: *other_anomaly
  reordered_messages:
    statement: >-
      The servers process the messages of one channel concurrently, so that one overtakes another.
    falsification_test: *anomaly_remains
    experiment:
      kind: state
      variable: code that orders messages
      from: as it is
      to: corrected
      person: Look for a queue, retry or worker pool that can reorder a channel's messages.
      check: reordered_messages == 0
    expected_result: *anomaly_gone
    stop_condition: *other_anomaly
  duplicate_deliveries:
    statement: The servers repeat deliveries that have succeeded.
    falsification_test: *anomaly_remains
    experiment:
      kind: state
      variable: code that retries deliveries
      from: as it is
      to: corrected
      person: Look for a retry in the delivery path that also repeats successful pushes.
      check: duplicate_deliveries == 0
    expected_result: *anomaly_gone
    stop_condition: *other_anomaly
  missing_deliveries:
    statement: The servers drop deliveries to connected users.
    falsification_test: *anomaly_remains
    experiment:
      kind: state
      variable: code that pushes deliveries
      from: as it is
      to: corrected
      person: Look for a place in the delivery path that drops a message or skips a receiver.
      check: missing_deliveries == 0
    expected_result: *anomaly_gone
    stop_condition: *other_anomaly

  # the response to a requested fault
  crash_after_fault:
    statement: The requested fault triggers a defect that makes {{ nodes }} crash.
    falsification_test: Repeat the run unchanged. The hypothesis is wrong if no node crashes.
    experiment: {kind: recur}
    expected_result: A node crashes again, with the same last log lines.
    stop_condition: Stop after the second crash, and write a test from its stack trace.
  leader_failover:
    statement: Sends fail because the remaining nodes do not replace the leaders that are down.
    falsification_test: The hypothesis is wrong if every channel gets a new leader and sends still fail.
    experiment:
      kind: state
      variable: leaders of the channels
      from: down
      to: replaced
      person: Find out why the channel repair scan (channel_migration) replaces no leader.
      check: channels_with_dead_leader == 0
    expected_result: Every channel can be written and read again.
    stop_condition: Stop if the client reports an anomaly.
  stuck_append:
    statement: An append that failed during the fault stays pending, so its channel refuses all later sends.
    falsification_test: >-
      Release failed appends in a test build. The hypothesis is wrong if the channels still refuse sends.
    experiment:
      kind: state
      variable: appends that failed during the fault
      from: pending
      to: released
      person: Check whether an append that failed in the fault still blocks its channel.
      check: unrecovered_channels == 0
    expected_result: All channels accept sends again.
    stop_condition: Stop if the sends fail with another error.
  restore_routes:
    statement: A slot's new leader has no presence routes, and only learns each one from the user's next heartbeat.
    falsification_test: >-
      Restore the routes when a leader changes. The hypothesis is wrong if deliveries recover as slowly as before.
    experiment:
      kind: state
      variable: presence routes after a change of leader
      from: restored by heartbeats
      to: restored at once
      person: In a test build, register the presence routes again when a slot's leader changes.
      check: users_without_route == 0
    expected_result: Deliveries recover as fast as sends.
    stop_condition: Stop if deliveries are missed although every user has a route.

  # what happened to a node
  unpause:
    statement: Messages fail or wait because {{ nodes }} {{ was }} paused.
    falsification_test: "The hypothesis is wrong if {{ nodes }} {{ runs }} throughout, and messages still fail or wait."
    experiment:
      kind: state
      variable: state of {{ nodes }}
      from: paused
      to: running throughout
      person: Resume {{ nodes }} with "{{ unpause }}". Find out what paused {{ it }}.
      check: not any_node(node_paused == true)
    expected_result: The same run is healthy.
    stop_condition: Stop when {{ they }} {{ is }} paused again.
  node_back:
    statement: Messages fail because {{ nodes }} {{ was }} down. Its users and the channels that it leads are cut off.
    falsification_test: "The hypothesis is wrong if {{ nodes }} {{ runs }} throughout, and messages still fail."
    experiment:
      kind: state
      variable: state of {{ nodes }}
      from: down
      to: running throughout
      person: "Check the exit code and the last log lines in the report. Start {{ nodes }} again ({{ start }})."
      check: nodes_unreachable == 0 and nodes_restarted == 0
    expected_result: The same run is healthy.
    stop_condition: Stop when {{ they }} {{ goes }} down again.
  node_answers:
    statement: >-
      The users of {{ nodes }} and the channels led there are cut off, because {{ they }} {{ does }} not answer.
    falsification_test: "The hypothesis is wrong if {{ nodes }} {{ runs }} and can be reached, and messages still fail."
    experiment:
      kind: state
      variable: state of {{ nodes }}
      from: not answering
      to: answering throughout
      person: "Check that {{ nodes }} {{ runs }}, and that {{ its }} host and API address can be reached."
      check: nodes_unreachable == 0 and nodes_restarted == 0
    expected_result: The same run is healthy.
    stop_condition: Stop when {{ they }} {{ goes }} down again.
  more_memory:
    statement: "{{ nodes }} {{ needs }} more memory than {{ they }} may use."
    falsification_test: The hypothesis is wrong if with twice the memory {{ they }} {{ is }} killed again.
    experiment:
      kind: state
      variable: memory limit of {{ nodes }}
      from: reached
      to: twice as high
      person: >-
        Raise the memory limit of {{ nodes }}. If {{ its }} memory keeps growing at a steady load, look for a memory
        leak.
      check: not any_node(node_oom_killed == true)
    expected_result: "{{ nodes }} {{ runs }} throughout, and the run is healthy."
    stop_condition: Stop when {{ they }} {{ is }} killed again.
  node_restart:
    statement: Messages fail because {{ nodes }} restarted and {{ its }} users lost their connections.
    falsification_test: The hypothesis is wrong if no node restarts, and the run fails in the same way.
    experiment:
      kind: state
      variable: state of {{ nodes }}
      from: restarted
      to: running throughout
      person: Find out what restarted {{ nodes }}. Check the exit code and the last log lines before the restart.
      check: nodes_restarted == 0
    expected_result: The same run is healthy.
    stop_condition: Stop at the next restart.
  peer_stalls:
    statement: Messages wait because {{ nodes }} {{ keeps }} freezing.
    falsification_test: "The hypothesis is wrong if {{ nodes }} {{ works }} throughout, and messages wait just as long."
    experiment:
      kind: state
      variable: process of {{ nodes }}
      from: freezing at times
      to: working throughout
      person: >-
        Find out what froze {{ nodes }}. Possible causes are a debugger, a VM snapshot, a frozen cgroup and swapping.
      check: nodes_frozen == 0
    expected_result: A send takes less than 1 s inside the servers (p99).
    stop_condition: Stop when two runs without a freeze are just as slow.
  connection_path:
    statement: >-
      Sends fail because the client connections of {{ nodes }} were closed, and the simulator does not reopen them.
    falsification_test: The hypothesis is wrong if the connections stay open, and sends still fail.
    experiment:
      kind: state
      variable: client connections of {{ nodes }}
      from: closed during the run
      to: kept open
      person: >-
        Find out what closes the connections to {{ nodes }}. Check proxies, firewalls and the disconnect reasons in
        the metrics.
      check: connections_lost == 0
    expected_result: No connection is lost, and no send fails.
    stop_condition: Stop at the first lost connection.

  # limits of a node
  disk_space:
    statement: "{{ nodes }} cannot store messages because the disk is full."
    falsification_test: The hypothesis is wrong if there is free space, and commits still fail.
    experiment:
      kind: state
      variable: free disk space of {{ nodes }}
      from: none
      to: a tenth of the disk or more
      person: Free 10 % of the disk, or move the data to another disk (--data-root DIR). Find out what filled the disk.
      check: disk_free_ratio >= 0.1 and disk_full_logged == 0
    expected_result: No commit and no send fails.
    stop_condition: Stop when free space falls below a tenth again.
  data_device:
    statement: Messages wait for the disk of {{ nodes }}.
    falsification_test: >-
      Keep the data in memory (tmpfs) for one run. The hypothesis is wrong if messages wait just as long.
    experiment:
      kind: state
      variable: disk of {{ nodes }}
      from: too slow
      to: a fast one
      person: Put the data on a fast disk with free space (--data-root DIR), and remove any I/O limits.
      check: storage_commit_mean <= 0.005 and storage_errors == 0
    expected_result: A commit takes less than 5 ms, and the run is healthy.
    stop_condition: Stop when less than a tenth of the disk is free, since disks slow down then.
  more_quota:
    statement: "{{ nodes }} {{ has }} less CPU than the load needs."
    falsification_test: Raise only the quota. The hypothesis is wrong if the run fails in the same way.
    experiment:
      kind: state
      variable: CPU quota of {{ nodes }}
      from: used up
      to: twice as high
      person: Raise the CPU quota of {{ nodes }}.
      check: not any_node(node_throttled_ratio >= 0.3)
    expected_result: The same run is healthy.
    stop_condition: Stop when two runs with twice the quota fail in the same way.
  go_processors:
    statement: GOMAXPROCS of {{ nodes }} is too high for the CPU quota.
    falsification_test: The hypothesis is wrong if GOMAXPROCS fits the quota, and the rate stays the same.
    experiment:
      kind: state
      variable: GOMAXPROCS of {{ nodes }}
      from: too high for the quota
      to: Go's default
      person: Unset GOMAXPROCS on {{ nodes }}.
      check: node_processors_per_cpu <= 2
    expected_result: At least 95 % of the load is sent.
    stop_condition: Stop when the nodes are throttled as much as before. Then the quota itself is too small.
  collector_pacing:
    statement: >-
      The garbage collector of {{ nodes }} takes the CPU that messages need, because GOGC or GOMEMLIMIT is too low.
    falsification_test: Unset GOGC and GOMEMLIMIT. The hypothesis is wrong if the rate stays the same.
    experiment:
      kind: state
      variable: GOGC and GOMEMLIMIT of {{ nodes }}
      from: too low
      to: not set
      person: Unset GOGC and GOMEMLIMIT on {{ nodes }}, or raise the memory limit.
      check: node_gc_headroom >= 0.3
    expected_result: At least 95 % of the load is sent.
    stop_condition: Stop when a node reaches its memory limit.
  more_descriptors:
    statement: "{{ nodes }} {{ has }} no file descriptor left for a new connection or file."
    falsification_test: The hypothesis is wrong if descriptors are free, and the same calls fail.
    experiment:
      kind: state
      variable: descriptor limit of {{ nodes }}
      from: used up
      to: twice as high
      person: Raise the open file limit (ulimit -n) of {{ nodes }}.
      check: node_descriptors_used <= 0.7
    expected_result: No send and no receive fails.
    stop_condition: Stop when the number of open files keeps growing at a steady load. That is a leak.
  larger_send_queue:
    statement: The gateway's send queue is too small for the bursts of this load.
    falsification_test: Raise only the capacity of the send queue. The hypothesis is wrong if sends still fail.
    experiment: {kind: config, knob: gateway_queue, to: 1048576}
    expected_result: No send is refused.
    stop_condition: Stop when a node reaches its memory limit.
    expect: send_error_ratio <= 0.001

  more_channels:
    statement: The nodes refuse to load more channels than their limit allows.
    falsification_test: Remove only the limit. The hypothesis is wrong if channels are still refused.
    experiment: {kind: config, knob: max_channels, to: 0}
    expected_result: No channel is refused, and no send fails.
    stop_condition: Stop when a node reaches its memory limit.
    expect: send_error_ratio <= 0.001

  # links
  cluster_network:
    statement: The network between {{ nodes }} and the others is slow, blocked or loses packets.
    falsification_test: >-
      The hypothesis is wrong if the network is fast and has no packet loss, and calls over it are still slow or fail.
    experiment:
      kind: state
      variable: cluster port of {{ nodes }}
      from: slow, lossy or blocked
      to: clean
      person: >-
        Check the traffic to and from the cluster port of {{ nodes }}. Look for firewall rules, rate limits and packet
        loss.
      check: push_errors == 0 and not any_node(push_rpc_latency_to_vs_others >= 4)
    expected_result: Calls to every node take the same time, and the run is healthy.
    stop_condition: Stop when two runs on a clean network report the same node.
  name_lookup:
    statement: "{{ nodes }} cannot resolve the names of the other nodes, so lost connections are not replaced."
    falsification_test: The hypothesis is wrong if the names can be resolved on {{ nodes }}, and messages still fail.
    experiment:
      kind: state
      variable: name resolution on {{ nodes }}
      from: failing
      to: working
      person: >-
        Check DNS resolution and /etc/resolv.conf on {{ nodes }}. The logged errors show the DNS server and its
        response.
      check: name_lookups_failed == 0
    expected_result: No send fails.
    stop_condition: Stop when messages still fail within a minute after the names can be resolved.
  stuck_channels:
    statement: Some channels that {{ nodes }} leads have refused every message since a connection between nodes broke.
    falsification_test: >-
      Restart {{ nodes }} and change nothing else. The hypothesis is wrong if the same channels still refuse messages.
    experiment:
      kind: state
      variable: process of {{ nodes }}
      from: running with stuck channels
      to: restarted
      person: >-
        To find the stuck channels, search the error log for channel_append_batch_failed. Restart {{ nodes }}.
        If the channels stay stuck, the server has a bug.
      check: append_errors_backpressured == 0
    expected_result: No send fails.
    stop_condition: Stop when the restarted node refuses messages within a minute.
  node_network:
    statement: "{{ nodes }} {{ is }} cut off from the network while {{ its }} process runs."
    falsification_test: "The hypothesis is wrong if {{ nodes }} can be reached throughout, and messages still fail."
    experiment:
      kind: state
      variable: network of {{ nodes }}
      from: cut off
      to: connected
      person: Connect {{ nodes }} to the network again, and check that no other host has the same address.
      check: nodes_unreachable == 0
    expected_result: Every node answers, and no send fails.
    stop_condition: Stop when two runs on a clean network report the same node.
  client_network:
    statement: Packets between the clients and {{ nodes }} get lost, although the connections stay open.
    falsification_test: >-
      The hypothesis is wrong if the network path has no packet loss, and messages still do not arrive.
    experiment:
      kind: state
      variable: path from the clients to {{ nodes }}
      from: lossy, slow or filtered
      to: clean
      person: Look for a firewall, throttling or packet loss between the clients and {{ nodes }}.
      check: sim_tcp_retransmit_ratio < 0.02 and achieved_rate_ratio >= 0.95
    expected_result: No send fails.
    stop_condition: Stop when two runs on a clean path fail in the same way.

  # the machine and the servers
  free_cpu:
    statement: Other processes take the CPU that the cluster needs.
    falsification_test: Stop the other processes. The hypothesis is wrong if the run fails in the same way.
    experiment:
      kind: state
      variable: CPU that other processes take
      from: much of the host's
      to: hardly any
      person: Stop the other programs on the host, or use another host.
      check: foreign_cpu_of_host <= 0.1 and host_cpu_steal <= 0.1
    expected_result: The same run is healthy, or reaches another limit.
    stop_condition: Stop when the host has spare CPU and the run still fails.
  more_cpu:
    statement: The host has too little CPU for everything that runs on it.
    falsification_test: The hypothesis is wrong if the host has spare CPU, and the run fails in the same way.
    experiment:
      kind: state
      variable: free CPU of the host
      from: none
      to: a tenth or more
      person: Reduce the load, or use a host with more CPU.
      check: host_cpu_busy <= 0.85
    expected_result: At least 95 % of the load is sent, and a send takes less than 250 ms.
    stop_condition: Stop at the first error on a host that has spare CPU.
  gateway_workers:
    statement: Sends wait because the gateway has too few workers, or batches messages for too long.
    falsification_test: Raise only the number of gateway workers. The hypothesis is wrong if sends wait just as long.
    experiment: {kind: config, knob: gateway_workers, to: 512}
    expected_result: Sends wait less than 10 ms for a gateway worker.
    stop_condition: Stop at the first error.
    expect: dispatch_wait_mean <= 0.01
  append_pool:
    statement: Messages wait because too few workers hand them to the append.
    falsification_test: Enlarge only that pool. The hypothesis is wrong if messages wait just as long.
    experiment: {kind: config, knob: effect_pool, to: 1024}
    expected_result: The workers are busy for less than 60 % of the time.
    stop_condition: Stop at the first error.
    expect: effect_pool_busy <= 0.6
  store_workers:
    statement: Messages wait because too few workers store them.
    falsification_test: Raise only the number of store workers. The hypothesis is wrong if messages wait just as long.
    experiment: {kind: config, knob: append_workers, to: 64}
    expected_result: An append waits less than a fifth of its time for a worker.
    stop_condition: Stop at the first error.
    expect: append_pool_wait_share <= 0.2
  flush_window:
    statement: Commits are held back to write more of them at once. The disk is not the limit.
    falsification_test: Shorten only the flush window. The hypothesis is wrong if commits take just as long.
    experiment: {kind: config, knob: flush_window, to: 500us}
    expected_result: Commits are held back for less than 5 ms.
    stop_condition: Stop when the disk is busy for 95 % of the time.
    expect: storage_collect_mean <= 0.005
  replication_rpc:
    statement: Appends wait for their followers, which have spare CPU, disk and network capacity.
    falsification_test: >-
      Raise only the number of replication workers. The hypothesis is wrong if appends wait just as long.
    experiment: {kind: config, knob: rpc_workers, to: 640}
    expected_result: An append waits less than 50 ms for its followers.
    stop_condition: Stop at the first error.
    expect: quorum_wait_mean <= 0.05
  delivery_workers:
    statement: Messages are not delivered because there are too few delivery workers, or deliveries are turned off.
    falsification_test: >-
      Raise only the number of delivery workers. The hypothesis is wrong if just as many deliveries are missing.
    experiment: {kind: config, knob: recipient_workers, to: 400}
    expected_result: No receive fails.
    stop_condition: Stop at the first failed send.
    expect: recv_error_ratio <= 0.001
  settled_start:
    statement: Users lose their presence routes because they connect before the leaders of the slots stop moving.
    falsification_test: >-
      Start the same load when the slot leaders are stable. The hypothesis is wrong if just as many deliveries are lost.
    experiment:
      kind: settled_start
      action: Run the same load on a cluster whose slot leaders are stable.
    expected_result: Every user has a route, and no delivery is lost.
    stop_condition: Stop if deliveries are lost although no leader moved.
    expect: deliveries_lost_ratio == 0
  steady_leaders:
    statement: A slot's new leader has no presence routes until the next heartbeats, so its users receive no messages.
    falsification_test: >-
      The hypothesis is wrong if no leader moves while users are connected, and routes are still missing.
    experiment:
      kind: state
      variable: leaders of the slots
      from: changing while users are connected
      to: settled
      person: Connect users only after leader elections have finished. Avoid restarts.
      check: users_without_route == 0
    expected_result: Every user has a route, and no delivery is lost.
    stop_condition: Stop if routes are missing although no leader moved, and compare their TTL with the heartbeat.
  delivery_step:
    statement: The servers' code loses or duplicates deliveries just before the step whose count is wrong.
    falsification_test: Change only that code. The hypothesis is wrong if the step counts as many deliveries as before.
    experiment:
      kind: state
      variable: code of that step
      from: as it is
      to: passing on each delivery once
      person: Find and fix the code that drops or repeats these deliveries.
      check: deliveries_lost_ratio == 0 and deliveries_repeated_ratio == 0
    expected_result: Every delivery happens exactly once.
    stop_condition: Stop if the count of another step is wrong, and investigate that step.
  delivery_code:
    statement: This build loses or duplicates deliveries, and the reference build does not.
    falsification_test: Run both builds side by side. The hypothesis is wrong if their delivery counts are the same.
    experiment:
      kind: regress
      action: The reference run used a different build. Compare the two builds directly.
    expected_result: Only this build fails, at the same step.
    stop_condition: Stop if both builds fail.
  # a line of code: {{ call_site }} is its function and line, {{ error }} the text of its error
  finding:
    statement: "{{ call_site }} adds a cost to every message at any load."
    falsification_test: >-
      Run the same build at a light load. The hypothesis is wrong if the function's share of the cost drops by more than
      two thirds.
    experiment:
      kind: light_load
      action: "To confirm the finding in {{ call_site }}, run the same build at a lower load."
    expected_result: The function has a similar share of the cost in both runs.
    stop_condition: Stop if the function's share drops, and continue with the next finding.
  changed:
    statement: "This build has a higher cost per message than the reference build, in {{ call_site }}."
    falsification_test: Run both builds in repeated pairs. The hypothesis is wrong if their costs are the same.
    experiment:
      kind: regress
      action: A single comparison can be wrong. Compare the two builds with repeated runs.
    expected_result: This build is worse, and the same function is named.
    stop_condition: Stop when the comparison reaches a result.
  finding_recurs:
    statement: "{{ call_site }} adds a cost to every message in every run."
    falsification_test: "Repeat the run unchanged. The hypothesis is wrong if {{ call_site }} is no longer reported."
    experiment: {kind: recur}
    expected_result: "{{ call_site }} is reported again, with about the same share."
    stop_condition: Stop after one more run.
  code_wait:
    statement: "The wait in {{ call_site }} delays the messages."
    falsification_test: "Remove only the wait in {{ call_site }}. The hypothesis is wrong if latency does not improve."
    experiment:
      kind: state
      in_code: true
      variable: "code of {{ call_site }}"
      from: with the wait
      to: without it
      person: "Make a test build without this wait."
      check: run_failed == false
    expected_result: The run meets its criteria, and no goroutines are blocked at this line.
    stop_condition: Stop if the next run fails in the same way although this line of code is no longer reported.
  code_cpu:
    statement: "{{ call_site }} takes the CPU time that the messages need."
    falsification_test: >-
      Skip or cache only the work in {{ call_site }}. The hypothesis is wrong if latency does not improve.
    experiment:
      kind: state
      in_code: true
      variable: "code of {{ call_site }}"
      from: with this work
      to: without it
      person: "Skip or cache that function's work in a test build."
      check: run_failed == false
    expected_result: The CPU time per message falls by this function's share, and the run meets its criteria.
    stop_condition: Stop if the next run fails in the same way although this line of code is no longer reported.
  code_heap_leak:
    statement: "The memory that {{ call_site }} allocates for a message is never released."
    falsification_test: >-
      Release only what {{ call_site }} allocates. The hypothesis is wrong if the live heap grows just as fast.
    experiment:
      kind: state
      in_code: true
      variable: "code of {{ call_site }}"
      from: keeps the memory
      to: releases it
      person: "Find what retains that memory. Release it in a test build."
      check: live_heap_gain < 16000000
    expected_result: The live heap levels off.
    stop_condition: Stop if the next run fails in the same way although this line of code is no longer reported.
  code_goroutine_leak:
    statement: "The goroutines that wait in {{ call_site }} never end."
    falsification_test: >-
      End only the goroutines in {{ call_site }}. The hypothesis is wrong if the number of goroutines grows just as
      fast.
    experiment:
      kind: state
      in_code: true
      variable: "code of {{ call_site }}"
      from: leaves goroutines behind
      to: ends them
      person: "Make those goroutines exit in a test build."
      check: goroutines_gain < 100
    expected_result: The number of goroutines levels off.
    stop_condition: Stop if the next run fails in the same way although this line of code is no longer reported.
  code_error:
    statement: "The code that returns '{{ error }}' makes the messages fail."
    falsification_test: "Change only what returns '{{ error }}'. The hypothesis is wrong if just as many messages fail."
    experiment:
      kind: state
      in_code: true
      variable: "code that returns '{{ error }}'"
      from: returns the error
      to: does not
      person: "Find out why '{{ error }}' is returned. Prevent it in a test build."
      check: run_failed == false
    expected_result: The error is not logged any more, and no message fails.
    stop_condition: Stop if the next run fails in the same way although this line of code is no longer reported.
  code_panic:
    statement: "The panic in {{ call_site }} makes the run fail."
    falsification_test: "Prevent only the panic in {{ call_site }}. The hypothesis is wrong if the run fails as before."
    experiment:
      kind: state
      in_code: true
      variable: "code of {{ call_site }}"
      from: panics
      to: does not
      person: "Read {{ call_site }}. Prevent the panic in a test build."
      check: run_failed == false
    expected_result: No node panics, and the run meets its criteria.
    stop_condition: Stop if the next run fails in the same way although this line of code is no longer reported.
