---
# Runs a scenario and saves its bundle without classifying it. The preflight checks and the baseline still apply.
- name: Collect
  hosts: wk_stack
  gather_facts: false
  tasks:
    - name: Run the scenario
      ansible.builtin.import_role:
        name: wukongim.triage.triage
      vars:
        triage_judge: false

    - name: Report why nothing was collected
      ansible.builtin.fail:
        msg: "{{ baseline_found.msg }}"
      when: [preflight_checked.needs_baseline, baseline_found.refused]

    - name: Show the path of the bundle
      ansible.builtin.debug:
        msg: The bundle is {{ wk_request.runs_dir }}/{{ wk_request.bundle_id }}
      when: not ansible_check_mode
      run_once: true # noqa: run-once[task]

    - name: Publish the result
      ansible.builtin.import_tasks: tasks/succeeded.yml

- name: Fail if the inventory has no hosts
  ansible.builtin.import_playbook: plays/require_hosts.yml
