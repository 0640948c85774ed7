---
# Record the error and leave the run open, so that the next command finishes its bundle.
- name: Record why the bundle is unfinished
  wukongim.triage.wk_run:
    state: failed
    request: "{{ run_request }}"
  register: run_failed
  run_once: true

- name: Report why the bundle is unfinished
  ansible.builtin.fail:
    msg: "The bundle could not be finished. The next command that you run will try again. {{ run_failed.msg }}"
