---
# Anomalies in the history of the verifying client, in the order of diagnosis/clients/checkers.py. Those marked as a
# consequence also follow from an overload or a failed node, which is then reported as the cause.
schema_version: 1
causes:
  - element: lost_messages
    title: lost acknowledged messages
    component: replication
    when: lost_messages > 0
    category: {any: send_path}
    message:
      - "The stored history lacks {{ lost_messages | counted('message') }} that the servers had acknowledged."
    incidents: []
    hypothesis: lost_messages

  - element: messages_stored_twice
    title: messages stored twice
    component: channel_append
    when: messages_stored_twice > 0
    category: {any: send_path}
    message:
      - "The stored history contains {{ messages_stored_twice | counted('message') }} more than once."
    incidents: []
    hypothesis: messages_stored_twice

  - element: divergent_messages
    title: messages on which the nodes disagree
    component: replication
    when: divergent_messages > 0
    category: {any: send_path}
    message:
      - "The nodes return different histories: they disagree on {{ divergent_messages | counted('message') }}."
    incidents: []
    hypothesis: divergent_messages

  - element: sequence_conflicts
    title: conflicting sequence numbers
    component: channel_append
    when: sequence_conflicts > 0
    category: {any: send_path}
    message:
      - "The servers gave {{ sequence_conflicts | counted('message') }} a conflicting sequence number."
    incidents: []
    hypothesis: sequence_conflicts

  - element: wrong_receivers
    title: deliveries to the wrong receiver
    component: delivery
    when: wrong_receivers > 0
    category: {any: delivery_path}
    message:
      - "Messages reached the wrong receiver {{ wrong_receivers | counted('time') }}."
    incidents: []
    hypothesis: wrong_receivers

  - element: wrong_payloads
    title: wrong payloads
    component: delivery
    when: wrong_payloads > 0
    category: {any: delivery_path}
    message:
      - "Messages were delivered or stored with the wrong content {{ wrong_payloads | counted('time') }}."
    incidents: []
    hypothesis: wrong_payloads

  - element: membership_violations
    title: deliveries that ignore a membership change
    component: delivery
    when: membership_violations > 0
    category: {any: delivery_path}
    message:
      - >-
        {{ membership_violations | counted('delivery', 'deliveries') }} ignored a completed change of a group's
        members.
    incidents: []
    hypothesis: membership_violations

  - element: reordered_messages
    title: messages out of order
    component: delivery
    when: reordered_messages > 0
    category: {any: delivery_path}
    message:
      - "Messages were out of order {{ reordered_messages | counted('time') }}."
    incidents: []
    hypothesis: reordered_messages

  - element: duplicate_deliveries
    title: duplicate deliveries at the client
    component: delivery
    consequence: true
    when: duplicate_deliveries > 0
    category: {any: delivery_path}
    message:
      - "Connected users received {{ duplicate_deliveries | counted('duplicate delivery', 'duplicate deliveries') }}."
    incidents: []
    hypothesis: duplicate_deliveries

  - element: missing_deliveries
    title: missing deliveries at the client
    component: delivery
    consequence: true
    when: missing_deliveries > 0
    category: {any: delivery_path}
    message:
      - "Connected users missed {{ missing_deliveries | counted('delivery', 'deliveries') }} of acknowledged messages."
    incidents: []
    hypothesis: missing_deliveries

  - element: unacknowledged_sends
    title: unacknowledged sends of the client
    component: channel_append
    consequence: true
    when: unacknowledged_sends > 0
    category: {any: send_path}
    message:
      - if: not seen(late_before_fault_ratio >= 0.05 and host_cpu_busy >= 0.9)
        say: "{{ unacknowledged_sends | counted('send') }} of the verifying client failed despite retries."
      - if: late_before_fault_ratio >= 0.05 and host_cpu_busy >= 0.9
        say: >-
          {{ unacknowledged_sends | counted('send') }} of the verifying client failed on a host with no CPU left, where
          {{ late_before_fault_ratio }} of the messages were late before the fault.
    incidents: []
    hypothesis: unexplained
