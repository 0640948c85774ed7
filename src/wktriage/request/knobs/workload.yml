---
# Variables of the load; src/wktriage/request/workload.py has their names and types. They are changed before any
# configuration, and one at a time.
schema_version: 1
kind: workload
knobs:
  - {name: users, default: 1000, max: 100000,
     affects: Connections and distinct senders, components: [client, connections, presence]}
  - {name: person_channels, default: 500, max: 50000,
     affects: Person streams; each needs two users, components: [client, channel_append]}
  - {name: group_channels, default: 500, max: 50000,
     affects: Group streams and fan-out, components: [client, channel_append, delivery]}
  - {name: group_members, default: 10, min: 2, max: 10000,
     affects: Deliveries per message, components: [delivery, presence]}
  - {name: rate, default: "0.25/s", min: 0.001, max: 1000,
     affects: Messages per second and channel, components: [client, host, channel_append]}
  - {name: concurrency, default: 128, max: 10000,
     affects: Messages in flight per stream; 0 and 1 are sequential, components: [client]}
  - {name: warmup, default: 10s, min: 0, max: 600,
     affects: Time in which every channel is touched once before counting, components: [channel_append]}
  - {name: verify_recv, default: none,
     affects: "Whether receives are checked; the sender waits for them", components: [client, delivery]}
