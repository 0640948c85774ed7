---
# Headlines and reasons (Jinja; the filters are in templates.py). Sentences that cite signals are in explanation.yml.

# The headline of a run without a cause.
unchecked: >-
  No problem was seen, but there is not enough evidence to check {{ gaps[0] }}.
  {% if gaps[1:] %}Evidence is also missing for {{ gaps[1:] | length | counted('other check') }}.{% endif %}
healthy: >-
  {% set found = ', with ' ~ count | counted('code finding') if count else '' %}
  {% if no_leak_check %}All criteria are met{{ found }}. Memory leaks were not checked, because {{ no_leak_check[0] }}.
  {% elif count %}All criteria are met{{ found }}. {{ first }}
  {% else %}All criteria are met.{% endif %}
undecided: >-
  There is not enough evidence to decide.
  {% if missing is defined %}Unknown: {{ missing | join('; ') or 'the cause' }}.{% endif %}
open: >-
  {{ problem }}
  {% if stage %}Messages spend the most time ({{ seconds | show('s') }}) in the stage "{{ stage }}".{% endif %}
  The cause is unknown.
best_lead: "{{ lead }} This may be the cause, but it is not confirmed."

# Reasons.
cause: The evidence shows {{ title }}.
missed: "{{ title | capitalize }}: {{ value }} (limit: {{ limit }})."
unproven: No cause was confirmed.
slowest_stage: "Messages spend most of their time in this stage: {{ stage }}."
worth_a_look: "Possibly related: {{ text }}"
forecast: >-
  {% set titles = {
    'node_heap_growth': 'heap',
    'node_descriptors_growth': 'number of open descriptors',
    'node_data_growth': 'data on disk',
    'node_cost_growth': 'CPU time for each send',
    'node_goroutines_growth': 'number of goroutines',
    'node_queue_growth': 'number of queued tasks',
  } %}
  {{ titles[quantity.signal] }} grows by {{ per_hour | show(quantity.unit) }} an hour;
  {{ 'its limit is reached' if has_limit else 'it doubles' }} on {{ due.strftime('%A %Y-%m-%d at %H:%M') }} UTC
growth: >-
  {{ node }}'s {{ forecast | clean }}.
  {% if holder %}Most of the new memory is held by {{ holder | clean }}.{% endif %}
start_failed: >-
  {{ 'No node started' if everybody else nodes | listing ~ ' did not start' }}. {{ node }} logged:
  "{{ words | clean(300) }}".
baseline: The baseline was the run {{ bundle | clean(80) }}.

# The steps from the symptom to the cause.
symptom: >-
  {{ problem }}
  {% if seconds %}A {{ 'delivery' if of_deliveries else 'message' }} takes {{ seconds | show('s') }}
  {%- if outside %}: {{ (seconds - outside) | show('s') }} in the servers, and the rest outside{% endif %}.{% endif %}
whole_stage: >-
  Goroutine samples, which are less precise than metrics, attribute all of this time to one line. {{ finding }}
stage: >-
  The stage "{{ stage }}" takes {{ seconds | show('s') }}
  {%- if by_node | length > 1 %}, longest on {{ slowest }} ({{ by_node[slowest] | show('s') }}){% endif %}.

# Why it is not another category.
also_seen: "The evidence also shows {{ title }}, but only as a side effect or a smaller problem."
not_healthy: A success criterion was missed or not measured.

# What changed since the reference (report/text/changes.py).
changes: >-
  The reference is run {{ reference }}
  {%- if commit %} ({{ commit[:7] }}{{ ', edited' if edited }}){% endif %}.
  {% if slower and with_latency %}{{ slower[0] | upper }}{{ slower[1:] }}.{% endif %}
  {% set more_cost = (more | length | counted('function costs', 'functions cost')) ~ ' more' %}
  {% if not compared %}Functions cannot be compared, because the runs lack matching profiles of all nodes.
  {% elif more and less %}{{ more_cost }}, and {{ less | length | counted('costs', 'cost') }} less.
  {% elif more %}{{ more_cost }}.
  {% elif slower %}No function explains the higher latency. {{ 'Background load may be the cause.' if not caveats }}
  {% elif less %}{% set function, amount, title, unit = removed[0] %}
  Your change removed {{ amount | show(unit) }} ({{ title }}) in {{ function }}.
  {% else %}No function's cost changed.
  {% set seen = [cpu and cpu | show('s') ~ ' of CPU time', allocated and allocated | show('bytes')] | select | list %}
  {% if seen and not caveats %}
  The detection limit is {{ seen | join(' or ') }} per message.{% endif %}{% endif %}
  {% if 'paths_not_compared' in caveats %}Short waits were not checked, because the traces are not
  comparable.{% endif %}
  {% if 'other_foreign_load' in caveats %}Background load affected one of the runs.{% endif %}
  {% if others %}See verdict.json for {{ others }} more.{% endif %}
slower: >-
  the {{ title }} rose from {{ before | show('s') }} to {{ now | show('s') }}
  {% if before %}({{ '%+.0f' | format(100 * (now / before - 1)) }} %){% endif %}
costlier: "the function {{ function }} costs more than in the reference run"
drift: >-
  Since {{ commit[:7] if commit else 'run ' ~ reference }} (the oldest comparable run),
  {% if functions %}{{ functions[0] }}
  {{ 'and %d more cost' | format(functions | length - 1) if functions[1:] else 'costs' }} more
  {%- else %}{{ slower }}{% endif %}.
no_reference: There is nothing to compare with yet. Later builds will be compared with this run.
edited: >-
  {% set diff = 'The diff from ' ~ since ~ ', ignoring local edits of the reference,' if since else 'The diff' %}
  {% if unread %}It is unknown whether the diff touches {{ function }}: the checkout has changed since the run.
  {% elif not edited %}{{ diff }} touches neither {{ function }} nor its callers in this goroutine.
  {% else %}{{ diff }} touches {{ edited }}{% if edited != function %} ({{ path | join(' > ') }}){% endif %}:
  {{ commit or 'not committed yet' }}.{% endif %}
