---
# Brings the stack into the state that `wanted` names (in check mode with `wanted.check`) and
# expects it to say whether that changes something, as `wanted.changed` says.
- name: Forget the last result, since a state without tasks has none
  ansible.builtin.set_fact:
    stack_result: {changed: false}
    workload_result: {changed: false}

- name: "State {{ wanted.state }}"
  ansible.builtin.include_role:
    name: "wukongim.triage.{{ wanted.role | default('stack') }}"
    apply:
      check_mode: "{{ wanted.check | default(false) }}"
  vars:
    stack_state: "{{ wanted.state }}"
    workload_request: "{{ wk_request }}"
    workload_work_dir: "{{ runs_dir }}/.work/trial"

- name: Look whether it says rightly that something changed
  ansible.builtin.assert:
    that: (stack_result.changed or workload_result.changed) == wanted.changed
    fail_msg: "{{ wanted.state }}: got {{ stack_result }} and {{ workload_result }}"
    quiet: true
