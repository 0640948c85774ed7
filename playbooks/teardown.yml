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

    - name: Say where evidence is left
      ansible.builtin.fail:
        msg: >-
          Evidence is left on {{ preflight_finished.left_on | join(', ') }}.
          Mend what failed above, then run: wktriage runs fetch
      when: preflight_finished.left_on | length > 0
      run_once: true # noqa: run-once[task]

    - name: Answer
      ansible.builtin.import_tasks: tasks/succeeded.yml

- name: Fail without hosts
  ansible.builtin.import_playbook: plays/require_hosts.yml
