---
# Failures that occur only at the start.
schema_version: 1
causes:
  - element: missing_routes_at_start
    title: users without a presence route at the start
    component: presence
    when: errors_early_share >= 0.9 and tail_meets_offer == true and routes_explain_loss == true
    category: {failed_receives: cold_start}
    message:
      - >-
        Deliveries were lost because {{ users_without_route | counted('user') }} had no presence route at
        the start.
    incidents: [coldsc1]
    hypothesis: steady_leaders

  - element: cold_start
    title: a cold start
    component: channel_append
    # If it is unknown when the errors occurred, it is enough that channels were used for the first time.
    when: >-
      errors_early_share >= 0.9 and tail_meets_offer == true
      or not known(errors_early_share) and send_errors > 0
      and warmup_touches_all == false and channel_metadata_created > 0
    category: {failed_sends: cold_start, failed_receives: cold_start}
    message:
      - >-
        Messages failed only at the start: {{ errors_early_share }} of the errors came in the first third of the
        measurement,
        and the last {{ error_free_tail }} had none.
      - "After the warm-up, {{ channel_metadata_created | counted('channel') }} had still never been used."
    incidents: [W6, W8]
    hypothesis: longer_warmup
