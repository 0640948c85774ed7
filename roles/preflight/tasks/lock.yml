---
# Lock the first host before the others. Otherwise two controllers could each lock some hosts and deadlock.
- name: Take the lock of the first host
  wukongim.triage.wk_lock:
    request: "{{ wk_request }}"
    brief: "{{ not preflight_needs_stack }}"
  run_once: true
  any_errors_fatal: true
  ignore_unreachable: true

- name: Take the stack's lock
  wukongim.triage.wk_lock:
    request: "{{ wk_request }}"
    brief: "{{ not preflight_needs_stack }}"
  any_errors_fatal: true
  # Unreachable hosts are reported later, after all hosts have been checked.
  ignore_unreachable: true
  when: ansible_play_hosts_all | length > 1

- name: Look for interrupted runs on other machines
  wukongim.triage.wk_run:
    state: found
    request: "{{ wk_request }}"
  register: preflight_interrupted
  run_once: true

- name: Fetch the evidence of interrupted runs
  ansible.builtin.include_tasks: interrupted.yml
  loop: "{{ preflight_interrupted.runs }}"
  loop_control:
    loop_var: preflight_run
    label: "{{ preflight_run.request.bundle_id }}"

- name: Finish interrupted runs
  wukongim.triage.wk_run:
    state: finished
    request: "{{ wk_request }}"
  register: preflight_finished
  run_once: true
