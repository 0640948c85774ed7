---
# A whole run over SSH: a node and two workers of a downloaded release, on three hosts.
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
    release:
      - -e
      - wukongim_binary= wkbench_binary= wukongim_release=3.0.0 wukongim_release_url=file://{{ base }}/mirror
    whole: "{{ base }}/here/runs/20260101T000000Z-client-latency-0001"
  tasks:
    - name: Keep the keys of the hosts
      ansible.builtin.command:
        argv: [cp, "{{ base }}/known_hosts", "{{ base }}/known_hosts.right"]
        creates: "{{ base }}/known_hosts.right"

    - name: Give a host another key than is known
      ansible.builtin.command:
        argv:
          - sed
          - -i
          - "s|^\\(\\S*\\.2\\) .*|\\1 {{ lookup('ansible.builtin.file', base ~ '/key.pub') }}|"
          - "{{ base }}/known_hosts"
      changed_when: true

    - name: Ask whether a run can start
      ansible.builtin.include_tasks: ../remote/tasks/asked.yml
      vars:
        ask: {playbook: playbooks/check.yml, says: Host key verification failed, anew: true}

    - name: Give it its key back
      ansible.builtin.command:
        argv: [mv, "{{ base }}/known_hosts.right", "{{ base }}/known_hosts"]
        removes: "{{ base }}/known_hosts.right"

    - name: Publish the stand-ins as a release
      ansible.builtin.command:
        argv:
          - "{{ ansible_playbook_python }}"
          - "{{ project }}/tests/support/generations.py"
          - "{{ wukongim_binary }}"
          - "{{ base }}/mirror/v3.0.0"
        creates: "{{ base }}/mirror"

    - name: Run
      ansible.builtin.include_tasks: ../remote/tasks/asked.yml
      vars:
        ask:
          more: >-
            {{ light + release + ['-e', 'duration=5', '-e', 'counters=true', '-e', 'bundle_id=' ~ whole | basename] }}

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

    - name: Look at the bundle
      ansible.builtin.command:
        argv:
          - "{{ ansible_playbook_python }}"
          - "{{ project }}/molecule/shared/files/check_bundle.py"
          - "{{ whole }}"
          - compose-config.yml
          - docker-stats.jsonl
      changed_when: false

    - name: Nothing but binaries for the next run is left on a host
      ansible.builtin.assert:
        that:
          - (base ~ '/' ~ item ~ '/srv/runs/.processes/.binaries') is exists
          - (base ~ '/' ~ item ~ '/srv/runs/.processes/wktriage-remote') is not exists
          - (base ~ '/' ~ item ~ '/srv/runs/.work') is not exists
        fail_msg: "Got {{ lookup('ansible.builtin.pipe', 'ls -AR ' ~ base ~ '/' ~ item ~ '/srv') }}"
        quiet: true
      loop: [bench-node1, bench-sim, bench-sim2]

    - name: No worker, coordinator or leader is left
      ansible.builtin.command:
        argv: [pgrep, --full, --list-full, "{{ base }}/here/runs/.processes/"]
      register: left
      changed_when: false
      failed_when: left.rc != 1
