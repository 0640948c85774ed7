---
# With two stacks, each step is done for both before the next, so that their windows coincide.
- name: Open the run
  wukongim.triage.wk_run:
    state: opened
    request: "{{ run_side }}"
    purpose: "{{ run_purpose }}"
    boot_id: "{{ run_boot_id }}"
    secrets_file: "{{ evidence_secrets_file | default('') }}"
  run_once: true
  loop: "{{ run_requests }}"
  loop_control: &each
    loop_var: run_side
    label: "{{ run_side.bundle_id }}"

- name: Run, watch and collect
  # A host that is lost in the window costs its own evidence, and the verdict names it.
  ignore_unreachable: true
  vars:
    stack_request: "{{ run_side }}"
    workload_request: "{{ run_side }}"
    workload_ready_seconds: "{{ run_ready_seconds }}"
    evidence_request: "{{ run_side }}"
  block:
    - name: Start everything and watch the run
      # Before the window there is nothing to lose yet: a host that fails ends the run on all.
      any_errors_fatal: true
      block:
        - name: Bring up the stack
          ansible.builtin.include_role:
            name: wukongim.triage.stack
          vars:
            stack_state: created
          loop: "{{ run_requests }}"
          loop_control: *each

        - name: Start the collector
          ansible.builtin.include_role:
            name: wukongim.triage.evidence
            tasks_from: start
          loop: "{{ run_requests }}"
          loop_control: *each

        - name: Start the nodes
          ansible.builtin.include_role:
            name: wukongim.triage.stack
          vars:
            stack_state: started
          loop: "{{ run_requests }}"
          loop_control: *each

        - name: Wait for the nodes
          ansible.builtin.include_role:
            name: wukongim.triage.workload
            tasks_from: ready
          loop: "{{ run_requests }}"
          loop_control: *each

        - name: Let the collector measure the nodes without load
          ansible.builtin.wait_for:
            timeout: "{{ run_request.idle_seconds + 1 }}"
          when: run_request.idle_seconds > 0

        # In one task: two would be seconds apart on a busy host, and so would the windows.
        - name: Start the workload
          ansible.builtin.include_role:
            name: wukongim.triage.workload
            tasks_from: start
          vars:
            workload_request: "{{ run_request }}"
            workload_beside: "{{ run_beside }}"

        - name: Watch the run
          ansible.builtin.include_role:
            name: wukongim.triage.evidence
            tasks_from: follow
          loop: "{{ run_requests }}"
          loop_control: *each
  rescue:
    - name: Ask every host whether it answers
      ansible.builtin.raw: "true"
      register: run_answer
      changed_when: false

    - name: Note what failed, and where
      wukongim.triage.wk_run:
        state: failed
        request: "{{ run_side }}"
      run_once: true
      loop: "{{ run_requests }}"
      loop_control: *each
  always:
    - name: Keep the evidence
      vars:
        evidence_interrupted: >-
          {{ ansible_play_hosts_all | map('extract', hostvars) | selectattr('run_lock', 'defined')
             | map(attribute='run_lock.results', default=[]) | flatten
             | map(attribute='lost', default='') | select | first | default('') }}
      block:
        - name: Fetch the evidence
          block:
            - name: Check that this run held the lock to the end
              wukongim.triage.wk_lock:
                state: kept
                request: "{{ run_side }}"
              register: run_lock
              loop: "{{ run_requests }}"
              loop_control: *each

            - name: Hand in
              ansible.builtin.include_role:
                name: wukongim.triage.evidence
                tasks_from: hand_in
              loop: "{{ run_requests }}"
              loop_control: *each
          always:
            # Whatever becomes of the evidence, no node and no load goes on running.
            - name: Take down the stack
              ansible.builtin.include_role:
                name: wukongim.triage.stack
              vars:
                stack_state: absent
              loop: "{{ run_requests }}"
              loop_control:
                <<: *each
                index_var: run_position
              when:
                - not run_side.keep_stack
                # What runs there now is somebody else's.
                - not run_lock.results[run_position].lost | default('')

        # This takes a few seconds of CPU time, and several times as long beside a loaded cluster.
        - name: Make the bundle
          ansible.builtin.include_role:
            name: wukongim.triage.evidence
            tasks_from: pack
          loop: "{{ run_requests }}"
          loop_control: *each
      rescue:
        # The run stays open: the next command finishes its bundle, and this is why it had to.
        - name: Note why there is no bundle yet
          wukongim.triage.wk_run:
            state: failed
            request: "{{ run_side }}"
          register: run_failed
          run_once: true
          loop: "{{ run_requests }}"
          loop_control: *each

        - name: Say why there is no bundle yet
          ansible.builtin.fail:
            msg: "The bundle could not be finished. The next command finishes it. {{ run_failed.results[0].msg }}"

    - name: Close the run
      wukongim.triage.wk_run:
        state: closed
        request: "{{ run_side }}"
      run_once: true
      loop: "{{ run_requests }}"
      loop_control: *each
