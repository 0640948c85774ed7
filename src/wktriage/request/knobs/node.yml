---
# Environment of the nodes (a restart applies it; a node refuses to start on an unknown WK_*).
# Defaults are those of the shipped compose configuration; 0 is automatic unless noted.
schema_version: 1
kind: config
knobs:
  - {name: gateway_workers, env: WK_GATEWAY_RUNTIME_ASYNC_SEND_WORKERS, type: integer, default: 128, min: 1,
     max: 4096, affects: Gateway dispatch concurrency, components: [gateway]}
  - {name: gateway_queue, env: WK_GATEWAY_RUNTIME_ASYNC_SEND_QUEUE_CAPACITY, type: integer, default: 131072,
     min: 1024, max: 1048576, affects: Gateway send queue, components: [gateway]}
  - {name: gateway_batch_wait, env: WK_GATEWAY_DEFAULT_SESSION_ASYNC_SEND_BATCH_MAX_WAIT, type: duration,
     default: 1ms, min: 0, max: 0.1, affects: Gateway batching, components: [gateway]}
  - {name: send_timeout, env: WK_GATEWAY_SEND_TIMEOUT, type: duration, default: 5s, min: 1, max: 60,
     affects: The server's deadline for a send, components: [gateway]}
  - {name: event_loops, env: WK_GATEWAY_GNET_NUM_EVENT_LOOP, type: integer, default: 4, min: 1, max: 64,
     affects: Socket loops, components: [gateway, connections]}
  - {name: channel_reactors, env: WK_CLUSTER_CHANNEL_REACTOR_COUNT, type: integer, default: 0, min: 0, max: 256,
     affects: Channel reactors, components: [channel_append]}
  - {name: append_workers, env: WK_CLUSTER_CHANNEL_STORE_APPEND_WORKERS, type: integer, default: 0, min: 0,
     max: 2048, affects: Blocking store-append concurrency, components: [channel_append, storage_commit]}
  - {name: apply_workers, env: WK_CLUSTER_CHANNEL_STORE_APPLY_WORKERS, type: integer, default: 0, min: 0,
     max: 2048, affects: Blocking store-apply concurrency of followers, components: [replication]}
  - {name: rpc_workers, env: WK_CLUSTER_CHANNEL_RPC_WORKERS, type: integer, default: 160, min: 0, max: 2048,
     affects: Replication RPC concurrency, components: [replication, transport]}
  - {name: rpc_batch, env: WK_CLUSTER_CHANNEL_RPC_BATCH_MAX_ITEMS, type: integer, default: 16, min: 0, max: 1024,
     affects: Replication RPC batching, components: [replication, transport]}
  - {name: append_batch, env: WK_CLUSTER_CHANNEL_APPEND_BATCH_MAX_RECORDS, type: integer, default: 128, min: 0,
     max: 4096, affects: Append batching, components: [channel_append]}
  - {name: flush_window, env: WK_CLUSTER_COMMIT_COORDINATOR_FLUSH_WINDOW, type: duration, default: 1ms,
     min: 0.00001, max: 0.1, affects: How long commits are gathered before one fsync, components: [storage_commit]}
  - {name: commit_shards, env: WK_CLUSTER_COMMIT_COORDINATOR_SHARDS, type: integer, default: 1, min: 0, max: 64,
     affects: Parallel commit coordinators, components: [storage_commit]}
  - {name: commit_sync, env: WK_CLUSTER_COMMIT_COORDINATOR_SYNC, type: boolean, default: true, allowed: [true],
     affects: fsync of commits, components: [storage_commit],
     note: "Must stay true: without fsync the results are not comparable"}
  - {name: initial_slots, env: WK_CLUSTER_INITIAL_SLOT_COUNT, type: integer, default: 10, min: 1, max: 256,
     affects: Slot Raft groups of a new cluster, components: [slot_raft, controller]}
  - {name: slot_election_tick, env: WK_CLUSTER_SLOT_ELECTION_TICK, type: integer, default: 20, min: 5, max: 200,
     affects: Ticks of 50 ms without a heartbeat until an election, components: [slot_raft]}
  - {name: slot_compaction, env: WK_CLUSTER_SLOT_LOG_COMPACTION_TRIGGER_ENTRIES, type: integer, default: 1000,
     min: 100, max: 1000000, affects: Slot log growth, components: [slot_raft, history]}
  - {name: large_group_threshold, env: WK_CHANNEL_LARGE_GROUP_SUBSCRIBER_THRESHOLD, type: integer, default: 500,
     min: 1, max: 1000000, affects: The largest group whose members the channel's writer keeps, components: [delivery]}
  - {name: max_channels, env: WK_CLUSTER_MAX_CHANNELS, type: integer, default: 0, min: 0, max: 10000000,
     affects: Limit on channel runtimes; 0 means unlimited, components: [channel_append]}
  - {name: effect_pool, env: WK_CHANNEL_APPEND_EFFECT_POOL_SIZE, type: integer, default: 0, min: 0, max: 4096,
     affects: Channel-append effect pool, components: [channel_append]}
  - {name: recipient_workers, env: WK_DELIVERY_RECIPIENT_WORKER_CONCURRENCY, type: integer, default: 100, min: 0,
     max: 4096, affects: Delivery workers, components: [delivery]}
  - {name: permission_cache, env: WK_MESSAGE_PERMISSION_CACHE_TTL, type: duration, default: 30s, min: 0, max: 3600,
     affects: Permission lookups per send, components: [channel_append]}
