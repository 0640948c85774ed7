---
- name: Ask every host whether it answers
  ansible.builtin.raw: "true"
  register: run_answer
  changed_when: false

- name: Note what failed, and where
  wukongim.triage.wk_run:
    state: failed
    request: "{{ run_request }}"
  run_once: true
