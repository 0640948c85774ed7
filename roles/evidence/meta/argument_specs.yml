---
argument_specs:
  start:
    short_description: Start the collector of each host
    description:
      - Each host samples what the topology of the run places on it. The stack must be created.
    options:
      evidence_request: &request
        type: dict
        required: true
        description: The checked request.
      evidence_python: &python
        type: str
        default: >-
          {{ 'python3' if (ansible_python_interpreter | default('auto')) is match('auto')
          else ansible_python_interpreter }}
        description: Python of the hosts, 3.8 or newer.
      evidence_round_seconds:
        type: float
        default: "{{ wk_round_seconds | default(0) }}"
        description: >-
          How long it takes to ask all hosts something, in seconds. All take their first sample at
          one moment, so much later that each has been started; with 0 each begins at once.
      evidence_ready_timeout:
        type: float
        default: 0
        description: Seconds until the load must run; 0 for what its workload needs.
      evidence_interval:
        type: float
        default: 1
        description: Seconds between samples of status, health and resources.
      evidence_series_interval:
        type: float
        default: 10
        description: Seconds between stored metrics.
      evidence_docker_socket:
        type: path
        default: "/var/run/docker.sock"
        description: The container engine's socket on the hosts.
      evidence_hide_proc:
        type: bool
        default: false
        description: Treat /proc and cgroups as absent.
  main:
    short_description: Follow the collectors until they are done, and make the bundle
    description:
      - Shows progress. A host that hands in nothing, or a collector that died, is recorded in the
        manifest.
    options:
      evidence_request: *request
      evidence_python: *python
      evidence_secrets_file: &secrets
        type: str
        default: ""
        description: File on the controller with one secret a line, hidden in all evidence.
      evidence_interrupted: &interrupted
        type: str
        default: ""
        description: Why the run did not end by itself.
  await_window:
    short_description: Wait until the window begins
    options:
      evidence_request: *request
      evidence_python: *python
  follow:
    short_description: Follow the collectors until they are done
    options:
      evidence_request: *request
      evidence_python: *python
  pack:
    short_description: Make the bundle from the fetched evidence
    options:
      evidence_request: *request
      evidence_secrets_file: *secrets
      evidence_interrupted: *interrupted
  hand_in:
    short_description: Fetch what the hosts have
    description:
      - A collector that still runs is asked to finish. Never fails for what a host has or has not.
    options:
      evidence_request: *request
      evidence_python: *python
      evidence_interrupted: *interrupted
