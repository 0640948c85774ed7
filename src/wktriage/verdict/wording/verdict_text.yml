---
# What screens and reports say about a finished verdict (Jinja; see report/text/verdict_text.py).

# The impact on users, for each criterion of deliveries that can be missed.
impact_delivery_delay: deliveries take {{ value | show('s') }}
impact_deliveries_unacknowledged_ratio: "{{ value | show('share') }} of deliveries not acknowledged"
impact_deliveries_per_message: only {{ value | show('ratio') }} deliveries per message
impact_users_without_route_ratio: "{{ value | show('share') }} of the connected users got no deliveries"
impact_miscount: >-
  {{ share | percent }} of the deliveries
  {{ {'lost': 'never happened', 'repeated': 'happened twice', 'received': 'were not acknowledged'}[kind] }}
impact_heap_leak: memory keeps growing
impact_goroutine_leak: goroutines keep piling up
impact_nothing_sent: no message was sent

problem_start: >-
  {{ day }}
  {% if earliest %}between {{ earliest }} and{% endif %}
  {{ time }} UTC {{ 'or earlier' if open_ended }}

next_change: >-
  {% if kind == 'recur' %}Repeat the run
  {% elif kind == 'isolate' %}Find out which traffic is the cause. Run {{ after }}
  {% elif before == after %}{{ variable }}
  {% elif after == 'not set' %}Remove the setting {{ variable }} (now {{ before }})
  {% else %}Change {{ variable }} {% if kind != 'state' %}from {{ before }}{% endif %} to {{ after }}{% endif %}

# `options` are pairs of a variable and its value; `left_out` are settings of the run that the command lacks.
command_note: >-
  {% if ('base', 'REVISION') in options %}REVISION is the commit that the reference ran.{% endif %}
  {% if ('wkbench_scenario', 'FILE') in options %}FILE is your scenario file.{% endif %}
  {% if ('attach', 'CLUSTER') in options %}CLUSTER is its Compose project, or the API URLs of its nodes.{% endif %}
  {% if ('stack_build_command', 'YOUR_BUILD_COMMAND') in options %}
  Put your build command in again: it may contain a secret.{% endif %}
  {% if unsafe_run %}The path of this run is not safe in a command: rename it, and put it in.{% endif %}
  {% if ('mode', 'accumulated') in options %}
  This uses the existing data: add --data-root DIR if it is elsewhere.{% endif %}
  {% if left_out %}The run also had {{ left_out | join(', ') }}.
  Only known knobs are taken from a bundle: add the settings that you trust with --node-env.{% endif %}

expected_next: "in the next run: {{ condition }}"
code_change: "change needed: {{ code_change_needed }}. {{ reason }}"
unknown_count: "{{ count | counted('thing') }}, listed in the report"
metrics_not_exported: "{% if names %}This server does not export {{ names | join(', ') }}.{% endif %}"
left_on_hosts: >-
  {% for host in hosts[:2] %}
  {{ host.get('host') | clean(60) }} still has {{ 'a copy of' if host.get('fetched') }}
  its samples, logs and profiles, not redacted, in {{ host.get('directory') | clean(200) }}.
  {% endfor %}
  {% if others %}The same goes for {{ others | join(', ') | clean(200) }}.{% endif %}
