---
- name: Fetch the evidence
  block:
    - name: Check that this run held the lock to the end
      wukongim.triage.wk_lock:
        state: kept
        request: "{{ run_side }}"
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
        - not run_side.keep_stack
        # What runs there now is somebody else's.
        - not run_lock.lost | default('')
