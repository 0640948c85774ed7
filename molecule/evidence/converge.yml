---
# A collector that is killed costs what it had not yet seen, and the bundle says so.
- name: Collect from a replayed stack, and kill the collector
  hosts: wk_stack
  gather_facts: false
  vars:
    wk_profile: none
    evidence_ready_timeout: 60
    collector: "{{ opened.paths.work }}/collector/localhost"
    manifest: "{{ lookup('ansible.builtin.file', opened.paths.bundle ~ '/manifest.json') | from_json }}"
  tasks:
    - name: Check the request and the hosts
      ansible.builtin.include_role:
        name: wukongim.triage.preflight

    - name: Find the recorded baseline
      ansible.builtin.include_role:
        name: wukongim.triage.baseline
      vars:
        baseline_request: "{{ wk_request }}"

    - name: Open the run
      wukongim.triage.wk_run:
        state: opened
        request: "{{ wk_request }}"
        boot_id: "{{ wk_boot_id }}"
      register: opened

    - name: Create the stand-ins
      ansible.builtin.include_role:
        name: wukongim.triage.stack
      vars:
        stack_state: created
        stack_request: "{{ wk_request }}"

    - name: Start the collector
      ansible.builtin.include_role:
        name: wukongim.triage.evidence
        tasks_from: start
      vars: &evidence
        evidence_request: "{{ wk_request }}"

    - name: Start the stand-ins
      ansible.builtin.include_role:
        name: wukongim.triage.stack
      vars:
        stack_state: started
        stack_request: "{{ wk_request }}"

    - name: Let the collector see something
      ansible.builtin.wait_for:
        path: "{{ collector }}/evidence/status.jsonl"
        search_regex: "running"
        timeout: 30

    - name: Kill the collector
      ansible.builtin.command:
        argv:
          - "{{ ansible_playbook_python }}"
          - -c
          - "import json, os, signal, sys; os.kill(json.load(open(sys.argv[1]))['pid'], signal.SIGKILL)"
          - "{{ collector }}/pid"
      changed_when: true

    - name: Watch the run and collect what is there
      ansible.builtin.include_role:
        name: wukongim.triage.evidence
      vars: *evidence

    - name: The bundle is there, has its samples and says that it is not whole
      ansible.builtin.assert:
        that:
          - not evidence_result.done
          - not manifest.complete
          - "'status.jsonl' in (manifest.files | map(attribute='path'))"
        fail_msg: "{{ evidence_result }}; {{ manifest }}"
        quiet: true

    - name: The bundle refers to its healthy baseline
      ansible.builtin.assert:
        that:
          - not baseline_found.refused
          - (lookup('ansible.builtin.file', opened.paths.bundle ~ '/references/baseline.json') | from_json).healthy
        fail_msg: "Got {{ baseline_found }}"
        quiet: true

    - name: Remove the stand-ins
      ansible.builtin.include_role:
        name: wukongim.triage.stack
      vars:
        stack_state: absent
        stack_request: "{{ wk_request }}"

    - name: Close the run
      wukongim.triage.wk_run:
        state: closed
        request: "{{ wk_request }}"
