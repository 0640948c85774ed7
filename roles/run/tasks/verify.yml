---
- name: Start the verifying client
  ansible.builtin.include_role:
    name: wukongim.triage.verifying_client
  vars:
    verifying_client_request: "{{ run_request }}"

- name: Inject the fault while the client is watching
  when:
    - run_request.verification.fault is defined
    - verifying_client_result.sending
  block:
    - name: Wait for the measurement to start
      ansible.builtin.include_role:
        name: wukongim.triage.evidence
        tasks_from: await_window
      vars:
        evidence_request: "{{ run_request }}"

    - name: Inject the fault
      ansible.builtin.include_role:
        name: wukongim.triage.faults
      vars:
        faults_request: "{{ run_request }}"
      when: ansible_play_hosts | map('extract', hostvars) | map(attribute='evidence_window.open', default=true) is all
