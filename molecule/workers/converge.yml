---
# Three nodes and two workers of wkbench run on five hosts: a whole run, and an interrupted one.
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
    whole: "{{ base }}/here/runs/20260101T000000Z-client-latency-0001"
    cut: "{{ base }}/here/runs/20260101T000000Z-client-latency-0002"
  tasks:
    - name: Run
      ansible.builtin.include_tasks: ../remote/tasks/asked.yml
      vars:
        ask: {more: "{{ light + ['-e', 'duration=5', '-e', 'bundle_id=' ~ whole | basename] }}"}

    - name: Both workers took the token, and their measurements are in the bundle
      ansible.builtin.assert:
        that:
          - run.lost == []
          - run.workers | list == ['wk-sim', 'wk-sim2']
          - run.sent == 2 * run.workers['wk-sim2'].sent > 0
        fail_msg: "Got {{ run }}"
        quiet: true
      vars:
        run: "{{ (lookup('ansible.builtin.file', whole ~ '/load.json') | from_json).run }}"

    - name: Run once more, and interrupt the run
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
