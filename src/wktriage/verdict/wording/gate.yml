---
# What is said about a run of WuKongIM's own gate (gate.py). `run` is the gate's own account of it, `party` is who is at
# fault, and `missed` has a clause for each missed criterion.

gate_criteria: >-
  {% if missed %}{% set text = missed.values() | join('; ') %}{{ text[0] | upper }}{{ text[1:] }}.
  {% if run.result and not run.result.qualification_reached %}The gate gave up during its warm-up.{% endif %}
  {% elif run.ending and run.ending.is_early %}The gate gave up before it could check its thresholds
  ({% for name, code in run.ending.codes.items() %}{{ name }}={{ code }}{{ ' ' if not loop.last }}{% endfor %}).
  {% elif party == 'nobody' %}The gate's thresholds are met at {{ value('offered_rate') }} sends/s:
  {{ run.share_over_limit('hot') | percent }} of the hot sends took over {{ run.limit('hot') | show('s') }}, and
  {{ run.share_over_limit('cold') | percent }} of the cold ones over {{ run.limit('cold') | show('s') }}.
  {% elif run.flaws %}The gate's folder can't be read in full.
  {% else %}None of the gate's thresholds is known to be missed.{% endif %}
gate_limit: "{{ title }}{% if limit %} of {{ limit | show('s') }}{% endif %}"
gate_slow: >-
  {{ share | percent }} of the {{ gate_operations[operation] }} took over {{ limit | show('s') }}
  (limit: {{ allowed | percent }})
gate_missed: >-
  {% if row.signal == 'send_errors' %}{{ value | counted('send') }} failed (limit: 0)
  {% elif row.signal == 'recv_errors' %}{% set messages = (run.final or run.cuts[-1]).messages %}
  {% for name, words in gate_receive_errors.items() if messages[name] -%}
  {{ messages[name] | counted('message') }} {{ words }}{{ ', ' if not loop.last }}{% endfor %} (limit: 0)
  {% elif row.signal == 'achieved_rate_ratio' %}{{ value | percent }} of the offered rate was carried
  (limit: {{ row.limit }})
  {% elif row.signal == 'gate_latency_breaches' %}
  {% for name, count in run.final.latency.warnings.items() if count -%}
  {{ gate_operations[name] }}{{ ' and ' if not loop.last }}{% endfor %} were over their limit for a part of the run
  {% elif row.signal == 'gate_failed_operations' %}{{ value | counted('other operation') }} failed (limit: 0)
  {% elif row.signal == 'gate_drained' %}sends or queues did not drain after the load
  {% else %}{{ row.title }}: {{ row.value }} (limit: {{ row.limit }}){% endif %}

gate_fault: >-
  {% if party == 'unknown' %}Unknown.
  {% elif party == 'nobody' %}
  {% elif not proven %}Probably the servers: nothing speaks against the machine or the load generator.
  {% elif full_host and party == 'servers' %}The servers: they need far more CPU than in the reference.
  {% elif cause in ('host_cpu', 'gate_starved') and not compared
  and (value('foreign_cpu_of_host') or 0) < (value('containers_cpu_of_host') or 1) %}
  The machine, unless the servers need more CPU than before: a green run as --reference shows that.
  {% elif cause == 'gate_standstill' %}Probably the machine: it stopped a whole process.
  {% else %}The {{ gate_parties[party] }}.{% endif %}
  {% for worker, crash, site in crashes %}{{ worker }} crashed{% if site %} in {{ site | clean(200) }}{% endif %}:
  "{{ crash.message | clean(200) }}" (logs/{{ worker }}.log:{{ crash.line }}). {% endfor %}
  {% if 'recv_errors' in missed and party in ('machine', 'load_generator') %}But that does not excuse what happened to
  acknowledged messages: check the servers, too.{% endif %}

gate_disagreement: >-
  {% set outcome = run.result.outcome if run.result else '' %}
  {% if not outcome or party == 'nobody' %}
  {% elif run.passed and run.failure %}Its local-step.json says "clean", but {{ run.failure }}.
  {% elif run.passed %}It says "clean". We {{ "can't confirm that" if party == 'unknown' else 'disagree' }}:
  {{ 'evidence is missing' if party == 'unknown' else 'its folder shows this problem' }}.
  {% elif missed | list == ['gate_latency_breaches'] and not proven %}
  It says "{{ outcome }}" after one breach, but over the whole
  measurement its limits are met.
  {% elif party == 'unknown' %}It says "{{ outcome }}" ({{ run.result.reason }}).
  {% elif outcome == 'insufficient_evidence' %}It says "{{ outcome }}"
  {{- ', as its run ended early' if run.ending and run.ending.is_early }}. We disagree: the folder shows
  {{ 'why' if proven else 'what failed' }}.
  {% elif outcome == 'product_failure' and party != 'servers' %}It says "{{ outcome }}", as for any missed limit. We
  disagree: the cause is in the {{ gate_parties[party] }}.
  {% elif outcome not in ('product_failure', 'rate_failed') %}It says "{{ outcome }}" ({{ run.result.reason }}), so
  repeat the run without that.{% endif %}

gate_changed: >-
  {% if not reference.result %}Whether the reference was green is unknown: its local-step.json can't be read.
  {% elif not reference.passed %}The reference was not green.{% endif %}
  {% if same_binary %}Both ran the same binary.{% endif %}
  {% set rates = [before('offered_rate'), now('offered_rate')] %}
  {% if none not in rates and rates[0] != rates[1] %}The offered rate went from
  {{ before('offered_rate') | show('1/s') }} to {{ now('offered_rate') | show('1/s') }}.{% endif %}
  {% if none not in limits and limits[0] != limits[1] %}The limit for hot sends went from {{ limits[0] | show('s') }} to
  {{ limits[1] | show('s') }}.{% endif %}
  {% for title, then, seconds in times[:3] %}{{ 'The' if loop.first else 'the' }} {{ title }} {{ 'went' if loop.first }}
  from {{ then | show('s') }} to {{ seconds | show('s') }}{{ '.' if loop.last else ',' }}
  {% else %}No measured stage of a send changed clearly.{% endfor %}
  The host's CPU usage went from {{ before('host_cpu_busy') | show('share') }} to
  {{ now('host_cpu_busy') | show('share') }}.

gate_green_step: Nothing that the gate asks for.
gate_step: >-
  {% if lacks_files and run.ending and run.ending.is_early %}Look up the coordinator's codes in
  internal/bench/chatlifecycle. {% if not run.cuts %}It sent nothing: its users must all log in within
  --warmup-seconds.{% endif %}
  {% elif lacks_files %}Download the whole artifact again. If the gate did not write these files, its driver.log and
  logs/ may say why; if they are newer, update wktriage.
  {% elif workers %}Find out why {{ workers | some }} ended, from
  {% for worker in workers %}logs/{{ worker }}.log{{ ',' if not loop.last }} {% endfor %} in the gate's folder. If
  nothing is there, look for a kill in the runner's kernel log.
  {% elif disk %}Run the gate again on another runner, or with its --run-dir on a fast disk with free space.
  {% elif usual %}{{ usual }}
  {% elif misdelivered %}Look for failed deliveries, closed connections and changes of leader in logs/node*/ of the
  gate's folder. Then run the gate on the base commit, to see whether the change brought this.
  {% else %}Run the gate again, and attach while it measures, with its WK_BENCH_API_TOKEN in the environment. That shows
  the lines at which sends wait.{% endif %}

words:
  gate_operations: {hot: hot sends, cold: cold sends, sync: conversation syncs}
  gate_parties: {servers: servers, machine: machine, load_generator: load generator}
  gate_receive_errors:
    {losses: got lost, duplicates: arrived twice, corruptions: arrived corrupt, sequence_regressions: came out of order}
