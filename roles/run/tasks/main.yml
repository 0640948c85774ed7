---
- name: Open the run
  wukongim.triage.wk_run:
    state: opened
    request: "{{ run_request }}"
    purpose: "{{ run_purpose }}"
    boot_id: "{{ run_boot_id }}"
    secrets_file: "{{ evidence_secrets_file | default('') }}"
  register: run_opened
  run_once: true

- name: Run the scenario, and keep its evidence whatever fails
  # If a host is lost during the measurement, only its evidence is missing, and the verdict names the host.
  ignore_unreachable: true
  block:
    - name: Start everything and watch the run
      # If a host fails before the measurement begins, the run ends on all hosts.
      any_errors_fatal: true
      block:
        - name: Create the stack
          ansible.builtin.import_role:
            name: wukongim.triage.stack
            public: false
          vars:
            stack_state: created
            stack_request: "{{ run_request }}"

        # The window of a cluster that is already running opens as soon as the collector starts.
        - name: Start the verifying client on an attached cluster
          ansible.builtin.include_tasks: verify.yml
          when: run_request.verification is truthy and run_opened.attached

        - name: Start the collector
          ansible.builtin.import_role:
            name: wukongim.triage.evidence
            tasks_from: start
            public: false
          vars:
            evidence_request: "{{ run_request }}"

        - name: Start the nodes
          ansible.builtin.import_role:
            name: wukongim.triage.stack
            public: false
          vars:
            stack_state: started
            stack_request: "{{ run_request }}"

        - name: Start the load
          ansible.builtin.import_role:
            name: wukongim.triage.workload
            public: false
          vars:
            workload_request: "{{ run_request }}"

        - name: Start the verifying client, and inject the fault
          ansible.builtin.include_tasks: verify.yml
          when: run_request.verification is truthy and not run_opened.attached

        - name: Watch the run
          ansible.builtin.import_role:
            name: wukongim.triage.evidence
            tasks_from: follow
            public: false
          vars:
            evidence_request: "{{ run_request }}"

        - name: Let the verifying client finish
          ansible.builtin.include_role:
            name: wukongim.triage.verifying_client
            tasks_from: finish
          vars:
            verifying_client_request: "{{ run_request }}"
          when: run_request.verification is truthy

        - name: Stop the load and the nodes, since Go writes its counters when a process exits
          ansible.builtin.include_role:
            name: wukongim.triage.workload
            tasks_from: stop
          vars:
            workload_request: "{{ run_request }}"
          when: run_request.counters

        - name: Start shutting down the stack
          ansible.builtin.import_tasks: halt.yml
          vars:
            run_requests: ["{{ run_request }}"]
  rescue:
    - name: Record the failure
      ansible.builtin.import_tasks: failed.yml
  always:
    - name: Fetch the evidence and take down the stack
      ansible.builtin.import_tasks: stop.yml

    - name: Create the bundle
      ansible.builtin.import_tasks: pack.yml

    # This fails if the run did.
    - name: Close the run
      wukongim.triage.wk_run:
        state: closed
        request: "{{ run_request }}"
      run_once: true
