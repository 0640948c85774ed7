---
# This takes a few seconds of CPU time, and several times as long beside a loaded cluster.
- name: Make the bundle
  block:
    - name: Pack the evidence
      ansible.builtin.import_role:
        name: wukongim.triage.evidence
        tasks_from: pack
        public: false
      vars:
        evidence_request: "{{ run_request }}"
  rescue:
    - name: Leave the run to the next command
      ansible.builtin.import_tasks: unfinished.yml
