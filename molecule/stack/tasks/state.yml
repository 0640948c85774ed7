---
# Brings the stack into the state that `wanted` names (in check mode with `wanted.check`) and
# expects it to say whether that changes something, as `wanted.changed` says.
- name: "State {{ wanted.state }}"
  ansible.builtin.include_role:
    name: wukongim.triage.stack
    apply:
      check_mode: "{{ wanted.check | default(false) }}"
  vars:
    stack_state: "{{ wanted.state }}"

- name: Look whether it says rightly that something changed
  ansible.builtin.assert:
    that: stack_result.changed == wanted.changed
    fail_msg: "{{ wanted.state }}: got {{ stack_result }}"
    quiet: true
