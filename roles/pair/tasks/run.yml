---
# These are the steps of role run. Each step is done for both stacks before the next begins, so that both clusters
# have the same uptime and are measured at the same time.
- name: Open the runs
  wukongim.triage.wk_run:
    state: opened
    request: "{{ pair_request }}"
    purpose: "{{ pair_purpose }}"
    boot_id: "{{ wk_boot_id | default('') }}"
    secrets_file: "{{ evidence_secrets_file | default('') }}"
  register: pair_opened
  run_once: true
  loop: "{{ pair_requests }}"
  loop_control: &each
    loop_var: pair_request
    label: "{{ pair_request.bundle_id }}"

- name: Run the scenarios, and keep their evidence whatever fails
  ignore_unreachable: true
  block:
    - name: Start everything and watch the runs
      any_errors_fatal: true
      block:
        - name: Create the stacks
          ansible.builtin.include_role:
            name: wukongim.triage.stack
          vars:
            stack_state: created
            stack_request: "{{ pair_request }}"
          loop: "{{ pair_requests }}"
          loop_control: *each

        - name: Start the collectors
          ansible.builtin.include_role:
            name: wukongim.triage.evidence
            tasks_from: start
          vars:
            evidence_request: "{{ pair_request }}"
          loop: "{{ pair_requests }}"
          loop_control: *each

        - name: Start the nodes and the load
          ansible.builtin.import_tasks: start.yml
          when: not ansible_check_mode

        - name: Start the verifying clients
          ansible.builtin.include_role:
            name: wukongim.triage.verifying_client
          vars:
            verifying_client_request: "{{ pair_request }}"
          loop: "{{ pair_requests | selectattr('verification') }}"
          loop_control: *each

        - name: Watch the runs
          ansible.builtin.include_role:
            name: wukongim.triage.evidence
            tasks_from: follow
          vars:
            evidence_request: "{{ pair_request }}"
          loop: "{{ pair_requests }}"
          loop_control: *each

        - name: Let the verifying clients finish
          ansible.builtin.include_role:
            name: wukongim.triage.verifying_client
            tasks_from: finish
          vars:
            verifying_client_request: "{{ pair_request }}"
          loop: "{{ pair_requests | selectattr('verification') }}"
          loop_control: *each

        - name: Stop the load and the nodes, since Go writes its counters when a process exits
          ansible.builtin.include_role:
            name: wukongim.triage.workload
            tasks_from: stop
          vars:
            workload_request: "{{ pair_request }}"
          loop: "{{ pair_requests | selectattr('counters') }}"
          loop_control: *each

        - name: Start shutting down both stacks
          ansible.builtin.include_role:
            name: wukongim.triage.run
            tasks_from: halt
          vars:
            run_requests: "{{ pair_requests }}"
  rescue:
    - name: Record the failure
      ansible.builtin.include_role:
        name: wukongim.triage.run
        tasks_from: failed
      vars:
        run_request: "{{ pair_request }}"
      loop: "{{ pair_requests }}"
      loop_control: *each
  always:
    - name: Fetch the evidence and take down the stacks
      ansible.builtin.include_role:
        name: wukongim.triage.run
        tasks_from: stop
      vars:
        run_request: "{{ pair_request }}"
      loop: "{{ pair_requests }}"
      loop_control: *each

    - name: Create the bundles
      ansible.builtin.include_role:
        name: wukongim.triage.run
        tasks_from: pack
      vars:
        run_request: "{{ pair_request }}"
      loop: "{{ pair_requests }}"
      loop_control: *each

    - name: Close the runs
      wukongim.triage.wk_run:
        state: closed
        request: "{{ pair_request }}"
      run_once: true
      loop: "{{ pair_requests }}"
      loop_control: *each
