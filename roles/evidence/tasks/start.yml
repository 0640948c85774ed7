---
# Starting a collector takes several round trips. Their duration is estimated from the preflight check.
- name: Set the time at which all hosts begin
  ansible.builtin.set_fact:
    evidence_begin_at: >-
      {{ now().timestamp() + 2 * (evidence_round_seconds | float) + 1 if (evidence_round_seconds | float) else none }}
  run_once: true

- name: Start the collector
  wukongim.triage.wk_collector:
    state: started
    request: "{{ evidence_request }}"
    python: "{{ evidence_python }}"
    settings:
      ready_timeout: "{{ evidence_ready_timeout }}"
      interval: "{{ evidence_interval }}"
      series_interval: "{{ evidence_series_interval }}"
      docker_socket: "{{ evidence_docker_socket }}"
      begin_at: "{{ evidence_begin_at }}"
