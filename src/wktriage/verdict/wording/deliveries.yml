---
# Sentences about the delivery counts at each step from sender to receiver (Jinja; diagnosis/signals/accounting.py and
# presence.py have the facts).

step_title: >-
  {{ 'expected, if all receivers are online' if step == 'owed' and not all_online else delivery_steps[step] }}

# If the previous step has no counter, the mismatch can only be located between two counted steps.
miscount: >-
  {% set share, order = miscount.step_share | percent, delivery_steps | list %}
  {% if order.index(miscount.step) - order.index(miscount.previous) > 1 %}
  {{ share }} of the deliveries were {{ 'lost' if miscount.difference < 0 else 'duplicated' }} between the steps
  "{{ delivery_steps[miscount.previous] }}" and "{{ delivery_steps[miscount.step] }}"
  {%- else %}{{ share }} of the {{ (lost_at if miscount.difference < 0 else repeated_at)[miscount.step] }}{% endif %}
  {%- if miscount.node %} (all on {{ miscount.node }}){% endif %}
miscount_in_window: >-
  {% include 'miscount' %},
  {% if whole %}throughout the run{% else %}from second {{ seconds[0] }} to {{ seconds[1] }}{% endif %}.

unrouted_users: >-
  {{ outage.users | show }} of {{ outage.connected | show }} connected users had no presence route
missing_routes: >-
  {% set slots = moves | map(attribute='slot') | unique | sort | map('string') | list %}
  {% set ends = moves | map(attribute='old') | unique | list + moves | map(attribute='new') | unique | list %}
  {% include 'unrouted_users' %}
  {%- if moves %} after the
  {% if slots[4:] %}leaders of {{ slots | length }} slots
  {% else %}{{ 'leaders of slots' if slots[1:] else 'leader of slot' }} {{ slots | listing }}{% endif %}
  {% if ends | length == 2 and ends[0] != ends[1] %}moved from {{ names.get(ends[0], 'node %d' % ends[0]) }} to
  {{ names.get(ends[1], 'node %d' % ends[1]) }}{% else %}changed{% endif %}
  (first seen at {{ moves[0].time | clock }}){% endif %}.
  {% if outage.back %}All routes were restored by {{ outage.back | clock }}.
  {% else %}Routes were still missing at {{ outage.last_seen | clock }}.{% endif %}

words:
  delivery_steps:
    owed: expected by receivers
    handed: passed to the delivery stage
    recipients: resolved as recipients
    bound: routed to a session
    written: sent to a client
    received: acknowledged by the receiver
  lost_at:
    handed: acknowledged messages never reached the delivery stage
    recipients: channels' members were not resolved as recipients
    bound: deliveries were not routed to a client session
    written: deliveries were routed to a session, but never sent to the client
    received: deliveries were sent but not acknowledged by the receiver
  repeated_at:
    handed: acknowledged messages entered the delivery stage twice
    recipients: channels' members were resolved as recipients twice
    bound: deliveries were routed to a client session twice
    written: deliveries were routed once but sent to the client twice
