---
# Sentences about a run of WuKongIM's performance gate (gate.py). `run` contains the gate's results, `party` names the
# part at fault, and `missed` has a clause for each missed criterion.

gate_criteria: >-
  {% if missed %}{% for text in missed.values() %}{{ text[0] | upper }}{{ text[1:] }}. {% endfor %}
  {% if run.result and not run.result.qualification_reached %}The gate stopped during its warm-up.{% endif %}
  {% elif run.ending and run.ending.is_early %}The gate stopped before it could check its thresholds
  ({% for name, code in run.ending.codes.items() %}{{ name }}={{ code }}{{ ' ' if not loop.last }}{% endfor %}).
  {% elif party == 'nobody' %}The gate's thresholds are met at {{ value('offered_rate') }} sends/s.
  {{ run.share_over_limit('hot') | percent }} of the hot sends took over {{ run.limit('hot') | show('s') }}.
  {{ run.share_over_limit('cold') | percent }} of the cold sends took over {{ run.limit('cold') | show('s') }}.
  {% elif run.file_problems %}Some of the gate's files are missing or unreadable.
  {% else %}The available data shows no missed threshold.{% endif %}
gate_limit: "{{ title }}{% if limit %} of {{ limit | show('s') }}{% endif %}"
gate_slow: >-
  {{ share | percent }} of the {{ gate_operations[operation] }} took over {{ limit | show('s') }}
  (limit: {{ allowed | percent }})
gate_missed: >-
  {% if row.signal == 'send_errors' %}{{ value | counted('send') }} failed (limit: 0)
  {% elif row.signal == 'recv_errors' %}{% set messages = (run.final or run.cuts[-1]).messages %}
  {% for name, words in gate_receive_errors.items() if messages[name] -%}
  {{ messages[name] | counted('message') }} {{ words }}{{ ', ' if not loop.last }}{% endfor %} (limit: 0)
  {% elif row.signal == 'achieved_rate_ratio' %}the rate was {{ value | percent }} of the target
  (limit: {{ row.limit }})
  {% elif row.signal == 'gate_latency_breaches' %}
  {% for name, count in run.final.latency.warnings.items() if count -%}
  {{ gate_operations[name] }}{{ ' and ' if not loop.last }}{% endfor %} were over their limit for a part of the run
  {% elif row.signal == 'gate_failed_operations' %}{{ value | counted('other operation') }} failed (limit: 0)
  {% elif row.signal == 'gate_drained' %}sends or queues did not drain after the load
  {% else %}{{ row.title }}: {{ row.value }} (limit: {{ row.limit }}){% endif %}

gate_fault: >-
  {% if party == 'unknown' %}The evidence does not show where the problem is.
  {% elif party == 'nobody' %}
  {% elif not proven %}The problem is probably in the servers. No problem was found with the machine or the load
  generator.
  {% elif full_host and party == 'servers' %}The servers need far more CPU than in the reference.
  {% elif cause in ('host_cpu', 'gate_starved') and not compared
  and (value('foreign_cpu_of_host') or 0) < (value('containers_cpu_of_host') or 1) %}
  The machine is too slow, unless the servers need more CPU than before. To check, pass a successful gate run as
  --reference.
  {% elif cause == 'gate_standstill' %}The problem is probably in the machine, because a whole process froze.
  {% else %}The problem is in the {{ gate_parties[party] }}.{% endif %}
  {% for worker, crash, site in crashes %}{{ worker }} crashed{% if site %} in {{ site | clean(200) }}{% endif %}:
  "{{ crash.message | clean(200) }}" (logs/{{ worker }}.log:{{ crash.line }}). {% endfor %}
  {% if 'recv_errors' in missed and party in ('machine', 'load_generator') %}This does not explain the delivery errors
  of acknowledged messages, so also check the servers.{% endif %}

gate_disagreement: >-
  {% set outcome = run.result.outcome if run.result else '' %}
  {% if not outcome or party == 'nobody' %}
  {% elif run.passed and run.failure %}The gate's local-step.json reports "clean", but {{ run.failure }}.
  {% elif run.passed %}The gate reports "clean", but {{ 'the evidence to confirm this is missing' if party == 'unknown'
  else 'its files show this problem' }}.
  {% elif missed | list == ['gate_latency_breaches'] and not proven %}
  The gate reports "{{ outcome }}" after one breach, but over the whole
  measurement its limits are met.
  {% elif party == 'unknown' %}The gate reports "{{ outcome }}" ({{ run.result.reason }}).
  {% elif outcome == 'insufficient_evidence' %}The gate's own result is "{{ outcome }}"
  {{- ', because its run ended early' if run.ending and run.ending.is_early }}.
  {% elif outcome == 'product_failure' and party != 'servers' %}The gate reports "{{ outcome }}" for any missed limit,
  but here the cause is in the {{ gate_parties[party] }}.
  {% elif outcome not in ('product_failure', 'rate_failed') %}The gate reports "{{ outcome }}"
  ({{ run.result.reason }}). Fix that problem and repeat the run.{% endif %}

gate_changed: >-
  {% if not reference.result %}The result of the reference run is unknown: its local-step.json can't be read.
  {% elif not reference.passed %}The reference run did not pass.{% endif %}
  {% if same_binary %}Both runs used the same binary.{% endif %}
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

gate_green_step: The gate passed, so no action is needed.
gate_step: >-
  {% if lacks_files and run.ending and run.ending.is_early %}Look up the coordinator's codes in
  internal/bench/chatlifecycle. {% if not run.cuts %}The gate sent no messages. All its users must log in within
  --warmup-seconds.{% endif %}
  {% elif lacks_files %}Download the whole artifact again. If the gate did not write these files, its driver.log and
  logs/ may say why. If the files have a newer format, update wktriage.
  {% elif workers %}To find out why {{ workers | some }} exited, read
  {% for worker in workers %}logs/{{ worker }}.log{{ ',' if not loop.last }} {% endfor %} in the gate's folder. If no
  reason is logged, check the runner's kernel log for a killed process.
  {% elif disk %}Run the gate again on another runner, or with its --run-dir on a fast disk with free space.
  {% elif usual %}{{ usual }}
  {% elif misdelivered %}Look for failed deliveries, closed connections and changes of leader in logs/node*/ of the
  gate's folder. Then run the gate on the base commit, to see whether the change caused the problem.
  {% else %}To see where sends wait, run the gate again. During its measurement, run this command with the gate's
  WK_BENCH_API_TOKEN in the environment.{% endif %}

words:
  gate_operations: {hot: hot sends, cold: cold sends, sync: conversation syncs}
  gate_parties: {servers: servers, machine: machine, load_generator: load generator}
  gate_receive_errors:
    {losses: got lost, duplicates: arrived twice, corruptions: arrived corrupt, sequence_regressions: came out of order}
