---
- name: Collect the evidence
  wukongim.triage.wk_collector:
    state: collected
    request: "{{ evidence_request }}"
    python: "{{ evidence_python }}"
    interrupted: "{{ evidence_interrupted }}"
  register: evidence_handed_in
  # Evidence of the other hosts is worth more than a clean end of this one.
  ignore_errors: true # noqa: ignore-errors
  ignore_unreachable: true
