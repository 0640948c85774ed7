---
# Seconds to wait for the load to start. With 0, the timeout is derived from the workload.
evidence_ready_timeout: 0
# Seconds between samples of status, health and resources, and between stored /metrics.
evidence_interval: 1
evidence_series_interval: 10
evidence_docker_socket: /var/run/docker.sock
# The Python interpreter on the hosts. It must be version 3.8 or newer.
evidence_python: >-
  {{ 'python3' if (ansible_python_interpreter | default('auto')) is match('auto')
  else ansible_python_interpreter }}
# The time that one task takes on all hosts, in seconds. It is used to schedule a common start time for all
# collectors. With 0, each collector starts immediately.
evidence_round_seconds: "{{ wk_round_seconds | default(0) }}"
# A file on the controller with one secret per line. These secrets are redacted from all evidence, in addition to
# those found in configuration files.
evidence_secrets_file: ""
# The reason why the run was interrupted. Empty if it ended normally.
evidence_interrupted: ""
