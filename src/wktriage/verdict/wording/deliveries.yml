---
# Sentences about the delivery counts at each step from sender to receiver (Jinja; diagnosis/signals/accounting.py and
# presence.py have the facts).

step_title: >-
  {{ 'expected, if all receivers are online' if step == 'owed' and not all_online else delivery_steps[step] }}

# If the previous step has no counter, the mismatch can only be located between two counted steps.
miscount: >-
  {% set share, order = miscount.step_share | percent, delivery_steps | list %}
  {% if order.index(miscount.step) - order.index(miscount.previous) > 1 %}
  {{ share }} of deliveries were {{ 'lost' if miscount.difference < 0 else 'duplicated' }} between the steps
  "{{ delivery_steps[miscount.previous] }}" and "{{ delivery_steps[miscount.step] }}"
  {%- else %}{{ share }} of {{ (lost_at if miscount.difference < 0 else repeated_at)[miscount.step] }}{% endif %}
  {%- if miscount.node %} (all on {{ miscount.node }}){% endif %}
miscount_in_window: >-
  {% include 'miscount' %}.
  {% if not whole %}This happened
  {% if seconds[0] %}{{ seconds[0] }} to {{ seconds[1] }} s into the run
  {%- else %}in the first {{ seconds[1] }} s{% endif %}.{% endif %}

unrouted_users: >-
  {{ outage.users | show }} of {{ outage.connected | show }} connected users had no presence route
missing_routes: >-
  {{ outage.users | show }} of {{ outage.connected | show }} connected users could not receive messages.
  {% if moves %}Their presence routes were lost after a slot leader changed.
  {% else %}The servers had no presence route to these users.{% endif %}
  {% if outage.back %}The routes were back by {{ outage.back | clock }}.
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
    recipients: channel members were not resolved as recipients
    bound: deliveries never reached a client session
    written: deliveries were routed to a session, but never sent to the client
    received: deliveries were sent to a client that did not acknowledge them
  repeated_at:
    handed: acknowledged messages entered the delivery stage twice
    recipients: channel members were resolved as recipients twice
    bound: deliveries were routed to a client session twice
    written: deliveries were written to the client's connection twice
