---
# Packing takes a few seconds of CPU time, and several times as long while a cluster is under load.
- name: Create the bundle
  block:
    - name: Pack the evidence
      ansible.builtin.import_role:
        name: wukongim.triage.evidence
        tasks_from: pack
        public: false
      vars:
        evidence_request: "{{ run_request }}"
  rescue:
    - name: Leave the run for the next command to finish
      ansible.builtin.import_tasks: unfinished.yml
