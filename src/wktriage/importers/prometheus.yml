---
# PromQL queries for the fields of a bundle's rows, from exporters on the cluster's hosts. Each returns a value for each
# instance. Fields that are not listed are unknown.
host.jsonl:
  ncpu: count by (instance) (node_cpu_seconds_total{mode="idle"})
  cpu_total_ticks: floor(100 * sum by (instance) (node_cpu_seconds_total))
  cpu_idle_ticks: floor(100 * sum by (instance) (node_cpu_seconds_total{mode="idle"}))
  cpu_iowait_ticks: floor(100 * sum by (instance) (node_cpu_seconds_total{mode="iowait"}))
  cpu_steal_ticks: floor(100 * sum by (instance) (node_cpu_seconds_total{mode="steal"}))
  load1: sum by (instance) (node_load1)
  mem_available_bytes: sum by (instance) (node_memory_MemAvailable_bytes)
  mem_total_bytes: sum by (instance) (node_memory_MemTotal_bytes)
