---
- name: Check the host
  wukongim.triage.wk_host_probe:
    directories: "{{ {'data_root': wk_request.data_root, 'host_dir': wk_request.host_dir} }}"
    wipe: "{{ wk_request.mode == 'clean' }}"
    ports: "{{ preflight_checked.ports }}"
    docker: "{{ preflight_checked.docker }}"
    peers: "{{ preflight_checked.peers }}"
    # A run holds the lock and removes leftover processes, so their ports count as free. A check does neither.
    own_directory: >-
      {{ '' if ansible_check_mode or preflight_only_check
         else wk_request.host_dir ~ '/.' ~ wk_request.driver ~ '/' ~ wk_request.project }}
  register: preflight_host
  # The next task reports the problems of all hosts together.
  any_errors_fatal: false
  ignore_errors: true # noqa: ignore-errors
  ignore_unreachable: true

- name: Evaluate the checks
  wukongim.triage.wk_preflight:
    request: "{{ wk_request }}"
    only_check: "{{ preflight_only_check }}"
    answers: >-
      {{ dict(ansible_play_hosts_all | zip(ansible_play_hosts_all | map('extract', hostvars, 'preflight_host'))) }}
  register: preflight_result
  run_once: true

- name: Save the stack options, boot ids and response times
  ansible.builtin.set_fact:
    preflight_stacks: "{{ preflight_stacks | default([]) + [preflight_stack] }}"
    wk_boot_id: "{{ preflight_result.boot_id }}" # noqa: var-naming[no-role-prefix]
    wk_round_seconds: "{{ preflight_result.round_seconds }}" # noqa: var-naming[no-role-prefix]
  run_once: true
