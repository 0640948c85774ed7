---
# Sentences about a verdict for the terminal and the reports (Jinja; see report/text/verdict_text.py).

# The impact on users, for each criterion of deliveries that can be missed.
impact_delivery_delay: a delivery took {{ value | show('s') }} on average
impact_deliveries_unacknowledged_ratio: "{{ value | show('share') }} of deliveries were not acknowledged"
impact_deliveries_per_message: each message led to only {{ value | show('ratio') }} deliveries
impact_users_without_route_ratio: "{{ value | show('share') }} of the connected users got no deliveries"
impact_miscount: >-
  {{ share | percent }} of deliveries
  {{ {'lost': 'were lost', 'repeated': 'were duplicated', 'received': 'were not acknowledged'}[kind] }}
impact_heap_leak: memory usage keeps growing
impact_goroutine_leak: the goroutine count keeps growing
impact_nothing_sent: No message was sent

problem_start: >-
  {{ day }}
  {% if earliest %}between {{ earliest }} and{% endif %}
  {{ time }} UTC {{ 'or earlier' if open_ended }}

next_change: >-
  {% if kind == 'recur' %}Repeat the run
  {% elif kind == 'isolate' %}To find out which kind of traffic causes this, run {{ after }}
  {% elif before == after %}{{ variable }}
  {% elif after == 'not set' %}Remove the setting {{ variable }} (currently {{ before }})
  {% else %}Change {{ 'the rate per channel' if variable == 'rate' else variable }}
  {% if kind != 'state' %}from {{ before }}{% endif %} to {{ after }}{% endif %}

# `options` are pairs of a variable and its value; `left_out` are settings of the run that the command lacks.
command_note: >-
  {% if ('base', 'REVISION') in options %}Replace REVISION with the commit of the reference run.{% endif %}
  {% if ('wkbench_scenario', 'FILE') in options %}Replace FILE with your scenario file.{% endif %}
  {% if ('attach', 'CLUSTER') in options %}Replace CLUSTER with the Compose project name or the API URLs of the
  nodes.{% endif %}
  {% if ('stack_build_command', 'YOUR_BUILD_COMMAND') in options %}
  Fill in your build command. It is hidden because it may contain a secret.{% endif %}
  {% if unsafe_run %}The run's path has unsafe characters. Rename it, and replace RUN with the new path.{% endif %}
  {% if ('mode', 'accumulated') in options %}
  This command reuses existing data. If the data is elsewhere, add --data-root DIR.{% endif %}
  {% if left_out %}The run also set {{ left_out | join(', ') }}.
  Unknown settings are not copied from a bundle. If you trust them, add them with --node-env.{% endif %}

code_change: "change needed: {{ code_change_needed }}. {{ reason }}"
unknown_count: "{{ count | counted('open question') }}, listed in the report"
metrics_not_exported: >-
  {% if names %}The server does not export the metric{{ 's' if names[1:] }} {{ names | join(', ') }}.{% endif %}
left_on_hosts: >-
  {% for host in hosts[:2] %}
  {{ host.get('host') | clean(60) }} still has {{ 'a copy of' if host.get('fetched') }}
  its samples, logs and profiles, not redacted, in {{ host.get('directory') | clean(200) }}.
  {% endfor %}
  {% if others %}Evidence also remains on {{ others | join(', ') | clean(200) }}.{% endif %}
