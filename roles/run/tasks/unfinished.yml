---
# The run stays open: the next command finishes its bundle, and this is why it had to.
- name: Note why there is no bundle yet
  wukongim.triage.wk_run:
    state: failed
    request: "{{ run_request }}"
  register: run_failed
  run_once: true

- name: Say why there is no bundle yet
  ansible.builtin.fail:
    msg: "The bundle could not be finished. The next command finishes it. {{ run_failed.msg }}"
