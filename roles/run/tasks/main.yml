---
- name: Open the run
  wukongim.triage.wk_run:
    state: opened
    request: "{{ run_request }}"
    purpose: "{{ run_purpose }}"
    boot_id: "{{ run_boot_id }}"
    secrets_file: "{{ evidence_secrets_file | default('') }}"
  run_once: true

- name: Run, watch and collect
  # A host that is lost in the window costs its own evidence, and the verdict names it.
  ignore_unreachable: true
  vars:
    stack_request: "{{ run_request }}"
    evidence_request: "{{ run_request }}"
  block:
    - name: Start everything and watch the run
      # Before the window there is nothing to lose yet: a host that fails ends the run on all.
      any_errors_fatal: true
      block:
        - name: Bring up the stack
          ansible.builtin.import_role:
            name: wukongim.triage.stack
          vars:
            stack_state: created

        - name: Start the collector
          ansible.builtin.import_role:
            name: wukongim.triage.evidence
            tasks_from: start

        - name: Start the nodes
          ansible.builtin.import_role:
            name: wukongim.triage.stack
          vars:
            stack_state: started

        - name: Start the workload
          ansible.builtin.import_role:
            name: wukongim.triage.workload
          vars:
            workload_request: "{{ run_request }}"
            workload_ready_seconds: "{{ run_ready_seconds }}"

        - name: Watch the run
          ansible.builtin.import_role:
            name: wukongim.triage.evidence
            tasks_from: follow
  rescue:
    - name: Ask every host whether it answers
      ansible.builtin.raw: "true"
      register: run_answer
      changed_when: false

    - name: Note what failed, and where
      wukongim.triage.wk_run:
        state: failed
        request: "{{ run_request }}"
      run_once: true
  always:
    - name: Keep the evidence
      vars:
        evidence_interrupted: >-
          {{ ansible_play_hosts_all | map('extract', hostvars) | selectattr('run_lock', 'defined')
             | map(attribute='run_lock.lost', default='') | select | first | default('') }}
      block:
        - name: Fetch the evidence
          block:
            - name: Check that this run held the lock to the end
              wukongim.triage.wk_lock:
                state: kept
                request: "{{ run_request }}"
              register: run_lock

            - name: Hand in
              ansible.builtin.import_role:
                name: wukongim.triage.evidence
                tasks_from: hand_in
          always:
            # Whatever becomes of the evidence, no node and no load goes on running.
            - name: Take down the stack
              ansible.builtin.import_role:
                name: wukongim.triage.stack
              vars:
                stack_state: absent
              when:
                - not run_request.keep_stack
                # What runs there now is somebody else's.
                - not run_lock.lost | default('')

        # This takes a few seconds of CPU time, and several times as long beside a loaded cluster.
        - name: Make the bundle
          ansible.builtin.import_role:
            name: wukongim.triage.evidence
            tasks_from: pack
      rescue:
        # The run stays open: the next command finishes its bundle, and this is why it had to.
        - name: Note why there is no bundle yet
          wukongim.triage.wk_run:
            state: failed
            request: "{{ run_request }}"
          register: run_failed
          run_once: true

        - name: Say why there is no bundle yet
          ansible.builtin.fail:
            msg: "The bundle could not be finished. The next command finishes it. {{ run_failed.msg }}"

    - name: Close the run
      wukongim.triage.wk_run:
        state: closed
        request: "{{ run_request }}"
      run_once: true
