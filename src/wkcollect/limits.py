"""Timeouts (in seconds) and size limits (in bytes) of the collector."""

# Longest wait for the agreed start time: starting hundreds of collectors takes minutes.
BEGIN_WITHIN = 300.0

STATUS_TIMEOUT = 2.0
# Just under two intervals, so that a hanging node is probed in every second slot, not every third.
HEALTHZ_TIMEOUT = 1.95
# /readyz writes a probe to every slot and may take 5 s with the default 10 slots.
SLOW_PROBE_TIMEOUT = 6.0
METRICS_TIMEOUT = 5.0
PPROF_TIMEOUT = 8.0
# Added to the duration of a CPU profile: a busy node needs time to write it.
PROFILE_SLACK = 10.0
# For a node that did not answer its last health checks.
SILENT_NODE_TIMEOUT = 2.0
ENGINE_TIMEOUT = 4.0
# For a replay.
SERVED_SAMPLE_TIMEOUT = 2.0
SERVED_FILE_TIMEOUT = 8.0
LOGS_TIMEOUT = 60.0

SLOW_INTERVAL = 10.0
# Expensive values are read in every n-th sample only.
DOCKER_STATS_EVERY = 2
KERNEL_EVERY = 5

SMALL_BODY = 256 * 1024
ENGINE_BODY = 1 << 20
CLUSTER_BODY = 4 << 20
# Practically unlimited: LogSink limits what is kept.
LOG_BODY = 1 << 40
MAX_BODY_FIELD = 2000
MAX_LOG_LINE = 64 * 1024
LOG_BYTES = 64 * 1024 * 1024
FILE_BYTES = 64 * 1024 * 1024
TRACE_BYTES = 16 * 1024 * 1024
