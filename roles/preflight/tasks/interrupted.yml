---
# An earlier run on other machines: what they have of it, as far as they can be reached.
- name: Fetch its evidence
  ansible.builtin.include_role:
    name: wukongim.triage.evidence
    tasks_from: hand_in
  vars:
    evidence_request: "{{ wk_request | combine(preflight_run.request) }}"
    evidence_interrupted: "{{ preflight_run.reason }}"

- name: Take down what it left
  when: preflight_run.interrupted
  ignore_unreachable: true
  block:
    - name: Take down its stack
      ansible.builtin.include_role:
        name: wukongim.triage.stack
      vars:
        stack_state: absent
        stack_request: "{{ wk_request | combine(preflight_run.request) }}"
