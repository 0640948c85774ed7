---
# What could not be checked (Jinja; diagnosis/decision/checks.py has the facts).

Gap: >-
  {% if gap.check == 'delivery_steps' and gap.why.names[2:] %}whether deliveries were lost or duplicated{% else %}
  {{ checks[gap.check] }}{% if gap.nodes %} on {{ gap.nodes | some }}{% endif %}
  {% for step in gap.why.names if gap.check == 'delivery_steps' -%}
  {{ '' if loop.first else ' and ' if loop.last else ', ' }}{{ delivery_steps[step] }}{% endfor %}{% endif %}

# The reason for each gap, keyed by Lack.code. The fields of the Lack are the template's variables.
skipped: the evidence for this check is missing
counter_decreased: "{{ names | some }} decreased, although the node did not restart"
counter_frozen: "{{ names | some }} stopped counting, although the node was active"
sends_unconfirmed: >-
  the clients counted {{ want | round | counted('send') }} in a period in which the servers acknowledged
  {{ have | round | show }}
no_account: a node restarted, or the servers' counters show no acknowledged message or are inconsistent
no_deliveries: the servers' counters show no delivery to a client
no_log: the logs are missing or empty
log_cut: "a log ends in the middle of a line: {{ names | some }}"
gate_contradicts: "the gate's counts of messages are inconsistent in {{ names | some }}"
only_clients: the report contains no server-side data
wkbench_failed: wkbench reports that its run failed
gate_missing: the gate's folder lacks {{ names | some }}
gate_damaged: "files are truncated, modified or unreadable: {{ names | some }}"
gate_newer: "this wktriage version does not support the format of {{ names | some }}"
gate_failed: the gate reported a failure ({{ detail }})
gate_not_profiled: the gate only takes profiles when its rate drops or a send fails
reference_missing: a file in references/ is missing
damaged: "files are missing or damaged: {{ names | some }}"
not_fetched: "{{ names[0] }} could not be fetched: {{ detail }}"
ends_early: "{{ names[0] }} is damaged, or ends before the end of the measurement"
not_exported: the server does not export {{ names | some }}
unreadable_scrape: "{{ detail }}"
no_late_scrape: there is no scrape from the second half of the window
load_unknown: the run did not record which channel members were online
users_offline: not all users were connected
mix_unknown: the number of messages that went to groups is not known exactly enough
counts_too_coarse: the measurement is so short that over 5 % of the deliveries may be in flight, or a counter is missing
history_unusable: "{{ detail }}"
history_unread: >-
  {{ have | counted('final read') }} of the channels failed, the first on {{ names[0] }}
  {%- if detail %} ({{ detail | clean(100) }}){% endif %}
messages_unverified: "{{ have | counted('acknowledged message') }} could not be read back"
no_expected_delivery: in at least one channel, no message was acknowledged while a receiver was connected
no_membership_change: no message was acknowledged after a successful change of a group's members
recovery_unfinished: the run ended before the recovery was stable or had missed its limit
criteria_unknown: "the scenario's criteria for {{ names | some }} could not be evaluated"
login_failed: "a new user could not log in on {{ names | some }} at the end of the run ({{ detail | clean(100) }})"
down_at_end: "{{ names | some }} did not respond at the end of the window"
messages_overdue: >-
  {{ have | counted('message') }} took over {{ want | show('s') }} or had not arrived when the run ended
unsteady: "the cluster already had {{ names | some }} before the fault"
leaders_unsettled: "the slot leaders were not confirmed as stable after the fault ({{ detail | clean(100) }})"
load_failing: it still had errors and cannot reconnect
load_stuck: the simulator's messages kept failing after the verifying client had recovered
run_incomplete: the run was interrupted, or samples or a host were lost
other_workload: the simulator did not run the requested workload
not_profiled: no profiles were requested
replayed: a replay has only the profiles that were recorded
no_pprof: the nodes' /debug/pprof endpoint is not accessible
heap_not_sampled: this run did not sample the heap over time
goroutines_not_sampled: the tool that recorded this run does not sample goroutines
short_window: the measurement is shorter than {{ want | show }} s
new_connections: the number of connections grew by more than 10 %, which also uses memory and goroutines
few_goroutine_samples: >-
  the goroutine samples cover only {{ have | round | show }} s of {{ want | round | show }} s
few_heap_profiles: >-
  {% if have %}the check needs {{ want }} usable heap profiles, but found only {{ have }}
  {% else %}there is no usable heap profile{% endif %}
few_logs: "{{ have }} of {{ want | show }} log files are present"
other_program: "{{ names[0] }} has only functions of Go and of dependencies"

# The same for runs at several sizes (diagnosis/scaling/).
jump: >-
  The cost of {{ names[0] }} {% if names[1:] %}and {{ names | length - 1 }} more{% endif %} jumps at {{ have }}
  {{ detail }}. The host may have been CPU-saturated at that size. Repeat the run with more CPU.
not_counted: >-
  Statements were not counted ({{ detail }}). Profiles show only functions with a share of at least
  {{ want | show('share') }}, and do not cover connecting, creating or closing.
counts_incomplete: "Counts may be incomplete: one run has {{ have }} functions on its nodes, and another {{ want }}."
idle_work_missed: >-
  The warm-up did not create all channels, so work for idle channels may be missed. Repeat the run without background
  load.
not_measured: "Could not check {{ meters[detail].of }}: a run lacks the evidence."

words:
  checks:
    run: how the run was set up and how it ended
    gate_files: the gate's result files
    client: what the clients received
    steady_state: the effect of the fault
    load_recovery: whether the simulator recovered
    sends: send errors and latency
    deliveries: deliveries
    delivery_steps: whether all deliveries were
    connections: lost connections and restarts
    counters: whether the servers' counters are reliable
    goroutine_leaks: goroutine leaks
    heap_leaks: memory leaks
    metrics: causes that metrics would show
    profiles: causes that profiles would show
    samples: causes that samples of hosts and containers would show
    logs: crashes and errors in the logs
