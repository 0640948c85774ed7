---
# How to tell a metric family that a server no longer has from one that counted nothing yet.
#
# A Prometheus vector is not exported until its first event. Each such family that we read is listed
# here with its witnesses: patterns that a scrape has only after that event. If the family is absent
# and no witness is there, it is zero. Any other absent family is missing, and so unknown.
after_first_event:
  wukongim_gateway_connections_active: [wukongim_gateway_connections_total, &sent 'frame_type="SEND"']
  wukongim_gateway_connections_total: [wukongim_gateway_connections_active, *sent]
  wukongim_gateway_frame_handle_duration_seconds:
    - &answered wukongim_gateway_sendacks_total
    - &received 'frame_type="RECVACK"'
  wukongim_gateway_async_send_dispatch_wait_duration_seconds: [*answered, *sent]
  wukongim_gateway_sendacks_total: [*sent]
  wukongim_gateway_messages_delivered_total: [wukongim_gateway_messages_delivered_bytes_total, *received]
  wukongim_gateway_messages_received_total: [*answered, *sent]

  wukongim_message_append_errors_total: ['wukongim_message_append_total\{.*result="error"']
  wukongim_channelappend_effect_duration_seconds: [&appended 'wukongim_message_append_total\{.*result="ok"']
  wukongim_channelv2_append_duration_seconds: [*appended]
  # Each channelv2_ family has a copy named channel_. That of the one above is there from the start.
  wukongim_channelv2_append_stage_duration_seconds: [*appended, wukongim_channel_append_stage_duration]
  wukongim_channelv2_append_wait_stage_duration_seconds: [*appended, wukongim_channel_append_wait_stage_duration]
  wukongim_channelv2_worker_task_duration_seconds: [*appended, wukongim_channel_worker_task_duration]
  wukongim_channelv2_replication_stage_duration_seconds: ['kind="quorum_commit"', wukongim_channel_replication_stage]
  wukongim_channelv2_pull_hint_total: [wukongim_channel_pull_hint_total, wukongim_channelv2_pull_hint_receive_total]
  wukongim_storage_commit_batch_duration_seconds: [*appended, &committed wukongim_storage_commit_batch_records]
  wukongim_storage_commit_request_duration_seconds: [*appended, *committed]

  wukongim_delivery_recipient_worker_process_duration_seconds: [wukongim_delivery_recipient_worker_process_recipients]
  wukongim_delivery_push_rpc_total: [wukongim_delivery_push_rpc_duration_seconds]
  wukongim_delivery_push_rpc_duration_seconds: [wukongim_delivery_push_rpc_total]
  wukongim_delivery_push_rpc_routes_total: [wukongim_delivery_push_rpc_total]
  wukongim_delivery_recipient_authority_resolve_total: &processed
    - wukongim_delivery_recipient_worker_process_recipients
    - wukongim_delivery_recipient_authority_resolve_duration_seconds
  wukongim_delivery_recipient_authority_resolve_items_total: *processed
  wukongim_delivery_ack_batch_items_total: [wukongim_gateway_messages_delivered_total, *received]
  wukongim_presence_expiry_total: [wukongim_presence_expiry_duration_seconds]
  wukongim_presence_endpoint_lookup_total: [wukongim_presence_endpoint_lookup_duration_seconds]

# Signals count every series but the successful one as failed, or only the one that is named here.
# If a family lacks that value, and has one that is no failure either, it was renamed: the family is
# missing. A server on which everything fails has only values from `failures`.
success:
  wukongim_gateway_sendacks_total: {label: class, values: [none]}
  wukongim_channelv2_replication_stage_duration_seconds: &ok {label: result, values: [ok]}
  wukongim_storage_commit_request_duration_seconds: *ok
  wukongim_storage_commit_batch_duration_seconds: {label: stage, values: [commit]}
  wukongim_transport_rpc_total: *ok
  wukongim_delivery_push_rpc_total: *ok
  wukongim_presence_endpoint_lookup_total: {label: outcome, values: [ok, success]}
failures:
  - canceled
  - channel_not_found
  - closed
  - deadline
  - dropped
  - err
  - error
  - invalid_request
  - missing_request_context
  - not_leader
  - other
  - panic
  - partial
  - retryable
  - route_not_ready
  - stale_route
  - timeout
  - unauthenticated

# No criterion and no cause depends on these: they are for costs, trends and plots.
descriptive:
  - go_goroutines
  - go_memstats_last_gc_time_seconds
  - go_memstats_mallocs_total
  - wukongim_runtime_pool_queue_depth
  - wukongim_storage_pebble_disk_usage_bytes
  - wukongim_transport_sent_bytes_total
