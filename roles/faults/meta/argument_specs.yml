---
argument_specs:
  main:
    short_description: Inject the fault of a run, and heal it
    description:
      - The run must be open and its nodes must be running. The request's options C(fault), C(fault_node),
        C(fault_at) and C(fault_seconds) define the fault. The role injects it once per run.
      - If the playbook is interrupted during the fault, the run's guard process stops the cluster.
    options:
      faults_request:
        type: dict
        default: "{{ wk_request }}"
        description: The validated request, which role C(preflight) saves as C(wk_request).
