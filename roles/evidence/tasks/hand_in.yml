---
- name: Collect the evidence
  wukongim.triage.wk_collector:
    state: collected
    request: "{{ evidence_request }}"
    python: "{{ evidence_python }}"
    interrupted: "{{ evidence_interrupted }}"
  register: evidence_handed_in
  # A failure on this host must not prevent fetching the evidence of the others.
  ignore_errors: true # noqa: ignore-errors
  ignore_unreachable: true
