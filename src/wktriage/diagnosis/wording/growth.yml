---
# Sentences about costs that grow with the size of a cluster (Jinja; scaling/ has the facts). `points` are
# the sizes and values that were fitted.

in_proportion: >-
  {% set nearest = exponent | round | int %}
  {% if nearest in (1, 2, 3) and (exponent - nearest) | abs < 0.25 %}
  in proportion to {{ {2: 'the square of', 3: 'the cube of'}.get(nearest, '') }}
  {% else %}{{ 'more than in proportion to' if exponent > 1 else 'with' }}{% endif %}
  the {{ dimension.items }}:
times_as_much: >-
  {{ (points[-1][1] / points[0][1]) | factor }} times as much for {{ (points[-1][0] / points[0][0]) | factor }} times
  the {{ dimension.items }}.

statements_grow: >-
  {% if steady %}Work that goes on all the time grows
  {% elif dimension.is_time %}The work of all messages together grows
  {% elif of_messages %}The work of a message grows
  {% else %}{{ dimension.coming_and_going }} takes time{% endif %}
  {% include 'in_proportion' %} {{ frame | named }} runs {% include 'times_as_much' %}
  {% if helpers %}With {{ helpers | counted('helper') }}, it{% else %}It{% endif %}
  has {{ share | show('share') }} of all statements.
cost_grows: >-
  {{ meters[kind].subject }} {% include 'in_proportion' %} {{ frame | named if frame else 'the server' }}
  {{ meters[kind].does }} {{ label }} {% include 'times_as_much' %}
  That is {{ share | show('share') }} of {{ meters[kind].of }}.

jump: >-
  The cost of {{ names[0] }} {% if names[1:] %}and {{ names | length - 1 }} more{% endif %} jumps at {{ size }}
  {{ dimension.items }}. The host may have been full there: run it again with more CPU.
not_counted: >-
  Statements were not counted ({{ why }}). Profiles only show what takes {{ least | show('share') }} or more, and
  nothing of connecting, creating or closing.
counts_incomplete: >-
  Counts may be incomplete: one run has {{ functions | min }} functions on its nodes, and another {{ functions | max }}.
idle_work_missed: >-
  The warm-up did not create all channels, so work for idle channels may be missed. Run it again on a quiet host.
not_measured: "Could not check {{ meters[kind].of }}: a run lacks the evidence."

words:
  meters:
    allocated_bytes: {subject: Allocations grow, does: allocates, of: the allocated bytes}
    cpu: {subject: CPU time grows, does: computes, of: the CPU time}
    heap: {subject: Live memory grows, does: holds, of: the live heap outside libraries}
    waiting: {subject: Waiting grows, does: waits, of: all waiting}
    calls: {subject: Calls between nodes grow, does: calls, of: all calls}
    commits: {subject: Commits grow, does: commits, of: all commits}
