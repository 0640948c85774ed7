---
# Asks for what `request` holds and expects a refusal that says `request.says`.
- name: "Refused: {{ request.says }}"
  block:
    - name: Ask
      ansible.builtin.include_role:
        name: wukongim.triage.preflight
      vars: # noqa: var-naming[no-role-prefix]
        wk_scenario: "{{ request.scenario | default('smoke-default') }}"
        wk_duration: "{{ request.duration | default(5) }}"
        wk_mode: "{{ request.mode | default('clean') }}"
        wk_users: "{{ request.users | default('') }}"
        wk_person_channels: "{{ request.person_channels | default('') }}"
        wk_node_env: "{{ request.node_env | default({}) }}"

    - name: Note that nobody refused
      ansible.builtin.set_fact:
        refused_with: ""
  rescue:
    - name: Note what was said
      ansible.builtin.set_fact:
        refused_with: "{{ ansible_failed_result.msg | default(ansible_failed_result | string) }}"

- name: Look at what was said
  ansible.builtin.assert:
    that: request.says in refused_with
    fail_msg: "expected a refusal that says {{ request.says }}, got: {{ refused_with }}"
    quiet: true
