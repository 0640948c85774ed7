---
# Sentences about costs that grow with the size of a cluster (Jinja; diagnosis/scaling/ has the facts).

in_proportion: >-
  {% set exponent = finding.law.exponent %}
  {% set nearest = exponent | round | int %}
  {% if nearest in (1, 2, 3) and (exponent - nearest) | abs < 0.25 %}
  in proportion to {{ {2: 'the square of', 3: 'the cube of'}.get(nearest, '') }}
  {% else %}{{ 'more than in proportion to' if exponent > 1 else 'with' }}{% endif %}
  the {{ dimension.items }}:
times_as_much: >-
  {{ (points[-1][1] / points[0][1]) | factor }} times as {{ 'often' if finding.law.kind == 'statements' else 'much' }}
  for {{ (points[-1][0] / points[0][0]) | factor }} times
  the {{ dimension.items }}.

StatementsGrow: >-
  {% if finding.law.seconds %}Background work grows
  {% elif dimension.is_time %}The total work for all messages grows
  {% elif of_messages %}The work per message grows
  {% else %}The work of {{ dimension.coming_and_going | lower }} grows{% endif %}
  {% include 'in_proportion' %} {{ finding.frame | named }} runs {% include 'times_as_much' %}
  {% if finding.frames[1:] %}With {{ finding.frames[1:] | length | counted('helper') }}, it{% else %}It{% endif %}
  accounts for {{ finding.share | show('share') }} of all executed statements.
CostGrows: >-
  {% set kind = finding.law.kind %}
  {{ meters[kind].subject }} {% include 'in_proportion' %} {{ finding.frame | named or 'the server' }}
  {{ meters[kind].does }} {{ finding.law.label }} {% include 'times_as_much' %}
  That is {{ finding.share | show('share') }} of {{ meters[kind].of }}.

words:
  meters:
    allocated_bytes: {subject: Allocations grow, does: allocates, of: the allocated bytes}
    cpu: {subject: CPU time grows, does: computes, of: the CPU time}
    heap: {subject: Live memory grows, does: holds, of: the live heap outside libraries}
    waiting: {subject: Waiting grows, does: waits, of: all waiting}
    calls: {subject: Calls between nodes grow, does: calls, of: all calls}
    commits: {subject: Commits grow, does: commits, of: all commits}
