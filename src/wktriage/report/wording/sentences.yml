---
# Headlines and reasons (Jinja; the filters are in templates.py). Sentences that cite signals are in explanation.yml.

# The headline of a run without a cause.
unchecked: "No problem was seen, but this could not be checked: {{ gaps | join('; ') }}."
healthy: >-
  {% set found = ', with ' ~ count | counted('finding') if count else '' %}
  {% if not delivered %}Sends meet all criteria. The servers delivered nothing.
  {% elif no_leak_check %}All criteria are met{{ found }}. Leaks were not checked: {{ no_leak_check[0] }}.
  {% elif count %}All criteria are met{{ found }}. {{ first }}
  {% else %}The run is healthy: all criteria are met.{% endif %}
undecided: >-
  There is not enough evidence to decide.
  {% if missing is defined %}Unknown: {{ missing | join('; ') or 'the cause' }}.{% endif %}
open: >-
  {{ problem }}
  {% if stage %}The slowest stage takes {{ seconds | show('s') }} ({{ stage }}).{% endif %}
  The cause is open.
best_lead: "{{ lead }} That is the best lead, but no cause is proven."

# Reasons.
cause: This is {{ title }}.
missed: "{{ title | capitalize }}: {{ value }} (limit: {{ limit }})."
unproven: No cause is proven.
slowest_stage: "Messages spend most of their time here: {{ stage }}."
worth_a_look: "Worth a look: {{ text }}"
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
  {% if seconds %}A {{ 'delivery' if of_deliveries else 'message' }} takes {{ seconds | show('s') }}.{% endif %}
stage: >-
  {{ seconds | show('s') }} of it: {{ stage }}
  {%- if by_node | length > 1 %}, longest on {{ slowest }} ({{ by_node[slowest] | show('s') }}){% endif %}.

# Why it is not another category.
also_seen: "Also seen: {{ title }}. That is a consequence of the cause, or minor compared with it."
not_healthy: A success criterion was missed or not measured.
