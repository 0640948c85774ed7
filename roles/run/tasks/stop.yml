---
- name: Stop the run
  block:
    - name: Fetch the evidence
      block:
        - name: Check that this run held the lock to the end
          wukongim.triage.wk_lock:
            state: kept
            request: "{{ run_request }}"
          register: run_lock

        - name: Fetch the evidence from the hosts
          ansible.builtin.import_role:
            name: wukongim.triage.evidence
            tasks_from: hand_in
            public: false
          vars:
            evidence_request: "{{ run_request }}"
            evidence_interrupted: >-
              {{ ansible_play_hosts_all | map('extract', hostvars) | map(attribute='run_lock.lost', default='')
                 | select | first | default('') }}
      always:
        # Always stop the nodes and the load, even if fetching the evidence failed.
        - name: Take down the stack
          ansible.builtin.import_role:
            name: wukongim.triage.stack
            public: false
          vars:
            stack_state: absent
            stack_request: "{{ run_request }}"
          when:
            - not run_request.keep_stack
            # If the lock was lost, the running stack may belong to someone else.
            - not run_lock.lost | default('')
  rescue:
    - name: Leave the run for the next command to finish
      ansible.builtin.import_tasks: unfinished.yml
