---
- name: Check which hosts are reachable
  ansible.builtin.raw: "true"
  register: run_answer
  changed_when: false

- name: Record the failed task and its hosts
  wukongim.triage.wk_run:
    state: failed
    request: "{{ run_request }}"
  run_once: true
