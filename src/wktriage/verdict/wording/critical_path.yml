---
# Sentences about the critical path in execution traces (Jinja).

# detectors/critical_path.py
OnPath: >-
  {% if measure == 'tail' %}The slowest {{ journeys[journey] }} wait
  {% elif measure == 'time' %}A {{ journey }} waits
  {% else %}{{ journeys[journey] | capitalize }} wait{% endif %}
  {% if measure in ('time', 'tail') %}{{ now | show('s') }}
  {{ {'timer': 'for a timer', 'lock': 'for a lock', 'syscall': 'for a system call', 'queue': 'in a queue'}[kind] }}
  {% elif measure == 'order' %}for sequential steps{% endif %}
  in {{ finding.frame | named }}
  {%- if measure in ('count', 'order') %}. On average, this happens {{ now | round(1) | counted('time') }} per message
  {%- endif %}
  {%- if before is none %}. This wait is {{ finding.share | round(2) | show('share') }} of the latency.
  {% elif not before %}. The reference run had no such wait.
  {% else %}, compared with
  {{ before | round(1) | show if measure in ('count', 'order') else before | show('s') }} in the reference run.
  {% endif %}

# The headline, if no line is named.
path_slower: >-
  A {{ journey }} takes {{ now | show('s') }} instead of {{ before | show('s') }}, but no timer, lock or new step
  explains the increase. Possible causes are background load and code that uses more CPU.
path_network: >-
  The network between the nodes is slower than in the reference. The network time of a send rose from
  {{ seconds[0] | show('s') }} to {{ seconds[1] | show('s') }}.
path_gain: >-
  A {{ journey }} waits {{ 'less often' if measure in ('count', 'order') else 'less' }} in {{ function }}
  than in the reference run. The traces show no wait that got longer.
path_same: Compared with the reference run, no function adds more delay to a {{ compared | join(' or a ') }}.
path_gaps: >-
  {% if slower %}A {{ slower[0] }} takes longer than in the reference run.{% endif %}
  The traces are too incomplete to rule out a slow function.
path_no_wait: No timer, lock or queue accounts for a large share of the traced latency.
path_how: >-
  {% if measure == 'count' %}waits per message: {{ now | round(1) | show }} (was {{ before | round(1) | show }})
  {% elif measure == 'order' %}{{ 'more' if now > before else 'fewer' }} sequential steps
  {% else %}{{ kind }}{{ ', in slow messages' if measure == 'tail' }}{% endif %}
path_machine: CPU, scheduler, disk and network
path_read: >-
  {% if unread %}{{ read | length }} of{% endif %} {{ (read | length + unread | length) | counted('execution trace') }}
  {% for journey, count in messages.items() %}{{ 'with' if loop.first else 'and' }} {{ count }} {{ journeys[journey] }}
  {% endfor %}

# What is unknown (report/text/critical_path.py).
path_unread: The {{ "reference's" if of_reference }} trace "{{ node | clean(80) }}" {{ why }}.
path_no_messages: >-
  {% if missing[1:] %}
  The traces contain almost no messages. Record them while the server is under load, and use a build of WuKongIM's main
  branch.
  {% else %}The traces contain almost no {{ journeys[missing[0]] }}. Either there were none, or their handler was
  renamed.
  {% endif %}
path_unrecognized: >-
  Sends could not be analyzed, because this WuKongIM version is not recognized. The traces show traffic, but none of the
  known functions that handle a send.
path_aligned: >-
  The hosts have different clocks, so one-way network times may be off by {{ uncertainty | show('s') }}.
  Round trips are not affected.
path_mismatch: >-
  These traces cannot be compared with the reference.
  {% if paths.mismatch == 'nodes' %}
  They cover {{ paths.now.files | length | counted('node') }}, but the reference has
  {{ paths.reference.files | length }}.
  {% elif paths.mismatch == 'messages' %}Each set of traces needs at least {{ least }} messages.
  {% elif paths.mismatch == 'links' %}Messages could be followed across nodes much better in one run than in the other.
  {% else %}They show {{ paths.now.rate | round | show }} sends a second, but the reference has
  {{ paths.reference.rate | round | show }}.{% endif %}
path_too_few: The {{ journeys[journey] }} were not compared, because one set of traces has fewer than {{ least }}.
path_uncounted: The numbers of steps were not compared, because too few messages in one set of traces could be followed.
path_unknown: >-
  The traces do not explain
  {% for journey, share in shares.items() %}{{ ' and' if not loop.first }}
  {{ share | round(3) | show('share') }} of the {{ journey }} latency{% endfor %}.
path_pooled: The traces are from different times, and were averaged. To compare two folders, pass one as --reference.
path_partial: >-
  The traces explain only part of the measured latency, so waits are estimated from goroutine samples.
path_ends: >-
  Some messages could not be followed across nodes, because
  {% if not one_clock %}the hosts' clocks could not be aligned. Trace all nodes at the same time, under load.
  {% elif not simultaneous %}the traces were not taken at the same time.
  {% else %}no trace shows the node that sent them. Provide a trace of every node.{% endif %}

# The next step.
path_read_change: >-
  Reverting the change that causes this wait would save up to {{ gain | show('s') }} per affected message. To confirm
  this result,
  revert the change and record new traces.
path_read_line: >-
  Read the code at this line. The traces are incomplete, so messages may wait there longer than shown.
path_shorten: >-
  Shortening this wait would save up to {{ gain | show('s') }} per affected message, but may reduce throughput.
  To test a shorter wait, change the code and record new traces. Then classify them, and pass the current traces as
  --reference.
path_profile: >-
  If messages are too slow, stop other programs on the host and record new traces. Also run "wktriage classify" on a CPU
  profile from /debug/pprof/profile.
path_check_links: Measure the round-trip time between the nodes, for example with ping, while the load is running.
path_update: Update wktriage. If the load uses the HTTP API, trace again while clients send through the gateway.
path_trace_again: >-
  Download /debug/pprof/trace?seconds=4 from all nodes at once while they are under {{ 'the same' if reference }} load.
  Then run "wktriage classify" on the folder with the traces.

words:
  journeys: {send: sends, delivery: deliveries}
