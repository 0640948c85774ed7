---
# What the verifying client observed (Jinja; diagnosis/clients/ has the facts).

anomaly: >-
  {% if kind == 'stale_reads' %}{{ count | counted('acknowledged message') }} appeared in the channel history
  only after a delay (stale reads).
  {% else %}The client found {{ count | counted(*anomaly_nouns[kind]) }} in
  {{ channels | length | counted('channel') }}.{% endif %}

durability: >-
  {% if lost %}{{ lost }} of {{ acknowledged | counted('acknowledged message') }} {{ 'was' if lost == 1 else 'were' }}
  lost.
  {% elif unverified %}No loss was found, but {{ unverified }} of {{ acknowledged | counted('acknowledged message') }}
  could not be read back.
  {% elif acknowledged %}No acknowledged message was lost. The verifying client checked
  {{ acknowledged | counted('message') }}.
  {% else %}No message of the verifying client was acknowledged.{% endif %}

# `sends` and `deliveries` are seconds, or none if a channel did not recover.
fault_recovery: >-
  {% set fault = fault_names[kind] | replace('NODES', 'all nodes' if everywhere else nodes | some) %}
  {% if deliveries is none %}
  {{ unrecovered }} of {{ channels | counted('channel') }} had not recovered {{ observed | round | int }} s after
  {{ fault }} (limit: {{ limit | show('s') }}).
  {% if sends is not none %}Sends {{ 'recovered in ' ~ sends | show('s') if sends else 'were not interrupted' }},
  but deliveries did not become stable.{% endif %}
  {% elif not deliveries %}No send or delivery took longer than {{ deadline | show('s') }} after {{ fault }}.
  {% else %}After {{ fault }}, sends {{ 'recovered in ' ~ sends | show('s') if sends else 'continued' }}.
  Deliveries recovered in {{ deliveries | show('s') }} (limit: {{ limit | show('s') }}).
  {% endif %}

fault_impact: >-
  {% if affected %}{{ affected_users }} of {{ users | counted('user') }} {{ 'was' if affected_users == 1 else 'were' }}
  affected. They{% else %}The users{% endif %} had
  {{ [late | counted('late or failed send'), missed | counted('missed delivery', 'missed deliveries'),
      duplicates | counted('duplicate') if duplicates else '',
      reordered | counted('reordered delivery', 'reordered deliveries') if reordered else ''] | listing }}.

# One example of an anomaly, by Violation.example. `first` and `last` are the first and the last of its events, `node`
# and `user` belong to the last event, and `seqs` are the message's sequence numbers in it.
example_lost: >-
  Message {{ message }} was acknowledged as number {{ first.seq }} of {{ channel }}, but {{ node }} returns later
  messages without it.
example_stored_twice: >-
  {{ node }} returns message {{ message }} of {{ channel }} as numbers {{ seqs | some }}.
example_divergent: >-
  {{ first.node }} returns message {{ message }} of {{ channel }}, but {{ node }}
  {{ 'returns another version of it' if seqs else 'does not' }}.
example_shared_seq: >-
  {{ node }} reported number {{ seqs | some }} of {{ channel }} for message {{ message }}, but that number belongs to
  {{ first.message | default('another message') }}.
example_changed_seq: >-
  Message {{ message }} of {{ channel }} had {{ 'number %d' % first.seq if first.seq is defined else 'one number' }},
  but {{ node }} later reported it as number {{ seqs | some }}.
example_stranger: >-
  User {{ user }} on {{ node }} received message {{ message }} of {{ channel }} without being a member.
example_other_channel: >-
  Message {{ message }} was sent to {{ first.channel }}, but {{ node }} returns it in the history of {{ channel }}.
example_never_sent: >-
  {{ node }} has a message "{{ message }}" in {{ channel }} that no user sent.
example_delivered_payload: >-
  Message {{ message }} was sent as "{{ first.payload | clean(40) }}", but {{ node }} delivered
  "{{ last.payload | clean(40) }}".
example_delivered_origin: >-
  User {{ first.user }} sent message {{ message }} to {{ channel }}, but {{ node }} delivered it as a message from
  {{ last.sender }} to {{ last.channel }}.
example_stored_payload: >-
  {{ node }} returns message {{ message }} of {{ channel }} with a payload that was not sent with it.
example_removed_member: >-
  User {{ user }} was removed from {{ channel }}, but {{ (last.time - first.time) | show('s') }} later
  still received message {{ message }}.
example_new_member: >-
  User {{ user }} had been added to {{ channel }}, but did not receive message {{ message }}.
example_delivery_order: >-
  User {{ user }} on {{ node }} received number {{ last.seq }} of {{ channel }} after number {{ first.seq }}.
example_read_order: >-
  {{ node }} returns number {{ seqs | some }} of {{ channel }} after a higher number.
example_ack_order: >-
  Message {{ message }} got number {{ last.seq }} of {{ channel }}, although it was sent after number {{ first.seq }}
  had been acknowledged.
example_duplicate: >-
  User {{ user }} on {{ node }} received message {{ message }} again after {{ (last.time - first.time) | show('s') }}.
example_missing: >-
  User {{ user }} stayed connected to {{ node }}, but never received message {{ message }} of {{ channel }}.
example_stale: >-
  {{ node }} did not return message {{ message }} of {{ channel }}, which had been acknowledged
  {{ (last.started - first.time) | show('s') }} earlier.

words:
  fault_names:
    restart: the restart of NODES
    crash: the crash of NODES
    kill: NODES went down
    pause: the pause of NODES began
    rolling-restart: the rolling restart
    crash-all: the crash of all nodes
    partition: the partition of NODES began
  anomaly_nouns:
    lost_messages: [lost message]
    messages_stored_twice: [message that is stored twice, messages that are stored twice]
    divergent_messages: [message on which the nodes disagree, messages on which the nodes disagree]
    sequence_conflicts: [conflicting sequence number]
    wrong_receivers: [delivery to the wrong receiver, deliveries to the wrong receiver]
    wrong_payloads: [wrong payload]
    membership_violations: [delivery that ignored a membership change, deliveries that ignored a membership change]
    reordered_messages: [message out of order, messages out of order]
    duplicate_deliveries: [duplicate delivery, duplicate deliveries]
    missing_deliveries: [missing delivery, missing deliveries]
