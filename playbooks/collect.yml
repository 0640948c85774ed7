---
# A bundle without a verdict. The guards are those of a triage: high rates need a baseline here too.
- name: Collect
  hosts: wk_stack
  gather_facts: false
  tasks:
    - name: Run the scenario
      ansible.builtin.import_role:
        name: wukongim.triage.triage
      vars:
        triage_judge: false

    - name: Say why nothing was collected
      ansible.builtin.fail:
        msg: "{{ baseline_found.msg }}"
      when: [preflight_checked.needs_baseline, baseline_found.refused]

    - name: Say where the bundle is
      ansible.builtin.debug:
        msg: The bundle is {{ wk_request.runs_dir }}/{{ wk_request.bundle_id }}
      when: not ansible_check_mode
      run_once: true # noqa: run-once[task]

    - name: Answer
      ansible.builtin.import_tasks: tasks/succeeded.yml

- name: Fail without hosts
  ansible.builtin.import_playbook: plays/require_hosts.yml
