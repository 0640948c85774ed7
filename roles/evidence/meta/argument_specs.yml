---
argument_specs:
  start:
    short_description: Start the collector of each host
    description:
      - The collector samples the nodes and the load generator on its host. Create the stack first.
    options:
      evidence_request: &request
        type: dict
        required: true
        description: The validated request, which role C(preflight) saves as C(wk_request).
      evidence_python: &python
        type: str
        default: >-
          {{ 'python3' if (ansible_python_interpreter | default('auto')) is match('auto')
          else ansible_python_interpreter }}
        description: The Python interpreter on the hosts. It must be version 3.8 or newer.
      evidence_round_seconds:
        type: float
        default: "{{ wk_round_seconds | default(0) }}"
        description: >-
          The time that one task takes on all hosts, in seconds. It is used to schedule a common start time for all
          collectors. With 0, each collector starts immediately.
      evidence_ready_timeout:
        type: float
        default: 0
        description: Seconds to wait for the load to start. With 0, the timeout is derived from the workload.
      evidence_interval:
        type: float
        default: 1
        description: Seconds between samples of status, health and resources.
      evidence_series_interval:
        type: float
        default: 10
        description: Seconds between stored scrapes of C(/metrics).
      evidence_docker_socket:
        type: path
        default: "/var/run/docker.sock"
        description: The container engine's socket on the hosts.
  main:
    short_description: Follow the collectors until they are done, and create the bundle
    description:
      - >-
        The role shows the progress of the run. If a host returns no evidence or its collector dies, the bundle's
        manifest records that.
    options:
      evidence_request: *request
      evidence_python: *python
      evidence_secrets_file: &secrets
        type: str
        default: ""
        description: >-
          A file on the controller with one secret per line. These secrets are redacted from all evidence, in addition
          to those found in configuration files.
      evidence_interrupted: &interrupted
        type: str
        default: ""
        description: The reason why the run was interrupted. Empty if it ended normally.
  await_window:
    short_description: Wait until the measurement window begins
    options:
      evidence_request: *request
      evidence_python: *python
  follow:
    short_description: Follow the collectors until they are done
    options:
      evidence_request: *request
      evidence_python: *python
  pack:
    short_description: Create the bundle from the fetched evidence
    options:
      evidence_request: *request
      evidence_secrets_file: *secrets
      evidence_interrupted: *interrupted
  hand_in:
    short_description: Fetch the evidence from the hosts
    description:
      - A collector that is still running is asked to finish. Missing evidence does not fail the play.
    options:
      evidence_request: *request
      evidence_python: *python
      evidence_interrupted: *interrupted
