---
# Stops and removes the harness's own stack. Data stays. Interrupted runs are finished first.
- name: Tear down
  hosts: wk_stack
  gather_facts: false
  tasks:
    - name: Check the request and finish interrupted runs
      ansible.builtin.include_role:
        name: wukongim.triage.preflight
        tasks_from: claim
      vars:
        preflight_needs_stack: false

    - name: Remove the stack
      ansible.builtin.include_role:
        name: wukongim.triage.stack
      vars:
        stack_state: absent
        stack_forget: true
        stack_request: "{{ wk_request }}"

    - name: Report evidence that is still on the hosts
      ansible.builtin.fail:
        msg: >-
          Evidence is left on {{ preflight_finished.left_on | join(', ') }}.
          Fix the error above, then run: wktriage runs fetch
      when: preflight_finished.left_on | length > 0
      run_once: true # noqa: run-once[task]

    - name: Publish the result
      ansible.builtin.import_tasks: tasks/succeeded.yml

- name: Fail if the inventory has no hosts
  ansible.builtin.import_playbook: plays/require_hosts.yml
