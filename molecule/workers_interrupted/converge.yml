---
# The interruption of scenario remote once more, with two workers of wkbench run on five hosts.
- name: Ask as a person does
  hosts: localhost
  connection: local
  gather_facts: false
  vars:
    ansible_python_interpreter: "{{ ansible_playbook_python }}"
    project: "{{ lookup('ansible.builtin.env', 'MOLECULE_PROJECT_DIRECTORY') }}"
    base: "{{ lookup('ansible.builtin.env', 'MOLECULE_EPHEMERAL_DIRECTORY') }}/stack/hosts"
    # A light comparison needs no baseline.
    light: [-e, scenario=client-latency, -e, triage_purpose=comparison]
    cut: "{{ base }}/here/runs/20260101T000000Z-client-latency-0002"
  tasks:
    - name: Run, and interrupt the run
      ansible.builtin.include_tasks: ../remote/tasks/asked.yml
      vars:
        ask:
          interrupted: true
          anew: true
          end: interrupted in its window
          more: "{{ light + ['-e', 'duration=300', '-e', 'bundle_id=' ~ cut | basename] }}"

    - name: Tear down what it left
      ansible.builtin.include_tasks: ../remote/tasks/asked.yml
      vars:
        ask: {playbook: playbooks/teardown.yml}

    - name: The evidence of all five hosts is in its bundle
      ansible.builtin.assert:
        that:
          - manifest.interrupted == 'interrupted by the user'
          - own | map(attribute='status') == ['ok'] * 5
          - (cut ~ '/load.json') is exists
        fail_msg: "{{ manifest.interrupted }}; {{ own }}"
        quiet: true
      vars:
        manifest: "{{ lookup('ansible.builtin.file', cut ~ '/manifest.json') | from_json }}"
        own: "{{ manifest.collectors | selectattr('name', 'equalto', 'collector') }}"

    - name: No worker, coordinator or leader is left
      ansible.builtin.command:
        argv: [pgrep, --full, --list-full, "{{ base }}/here/runs/.processes/"]
      register: left
      changed_when: false
      failed_when: left.rc != 1
