---
# Fetches the evidence of an earlier run from the remote hosts that are reachable.
- name: Fetch the evidence of the interrupted run
  ansible.builtin.include_role:
    name: wukongim.triage.evidence
    tasks_from: hand_in
  vars:
    evidence_request: "{{ wk_request | combine(preflight_run.request) }}"
    evidence_interrupted: "{{ preflight_run.reason }}"

- name: Clean up after the interrupted run
  when: preflight_run.interrupted
  ignore_unreachable: true
  block:
    - name: Remove the stack of the interrupted run
      ansible.builtin.include_role:
        name: wukongim.triage.stack
      vars:
        stack_state: absent
        stack_request: "{{ wk_request | combine(preflight_run.request) }}"
