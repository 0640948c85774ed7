---
# One node a host over SSH: what must not be touched, and a whole run.
- name: Ask as a person does
  hosts: localhost
  connection: local
  gather_facts: false
  vars:
    ansible_python_interpreter: "{{ ansible_playbook_python }}"
    project: "{{ lookup('ansible.builtin.env', 'MOLECULE_PROJECT_DIRECTORY') }}"
    base: "{{ lookup('ansible.builtin.env', 'MOLECULE_EPHEMERAL_DIRECTORY') }}/stack/hosts"
  tasks:
    - name: Look what a run would do
      ansible.builtin.include_tasks: tasks/asked.yml
      vars:
        ask: {more: [--check]}

    - name: It made nothing
      ansible.builtin.assert:
        that: (base ~ '/bench-node1/srv/runs') is not exists
        fail_msg: "Got {{ lookup('ansible.builtin.pipe', 'ls -AR ' ~ base ~ '/bench-node1/srv') }}"
        quiet: true

    - name: Put a stranger's file where a host's data would go
      ansible.builtin.shell:
        cmd: mkdir -p data && touch data/precious
        chdir: "{{ base }}/bench-node2/srv"
        creates: data/precious

    - name: Ask for a clean run on it
      ansible.builtin.include_tasks: tasks/asked.yml
      vars:
        ask: {says: mode=clean will not empty}

    - name: Remove the stranger's file
      ansible.builtin.command:
        argv: [rm, "{{ base }}/bench-node2/srv/data/precious"]
        removes: "{{ base }}/bench-node2/srv/data/precious"

    - name: Run
      ansible.builtin.include_tasks: tasks/asked.yml
      vars:
        ask: {more: [-e, bundle_id=20260101T000000Z-smoke-default-0001]}

    - name: Look at the bundle
      ansible.builtin.command:
        argv:
          - "{{ ansible_playbook_python }}"
          - ../shared/files/check_bundle.py
          - "{{ base }}/here/runs/20260101T000000Z-smoke-default-0001"
          - compose-config.yml
          - docker-stats.jsonl
        chdir: "{{ playbook_dir }}"
      changed_when: false

    - name: Nothing but binaries for the next run is left on a host
      ansible.builtin.assert:
        that:
          - (base ~ '/' ~ item ~ '/srv/runs/.processes/.binaries') is exists
          - (base ~ '/' ~ item ~ '/srv/runs/.processes/wktriage-remote') is not exists
          - (base ~ '/' ~ item ~ '/srv/runs/.work') is not exists
        fail_msg: "Got {{ lookup('ansible.builtin.pipe', 'ls -AR ' ~ base ~ '/' ~ item ~ '/srv') }}"
        quiet: true
      loop: [bench-node1, bench-node2, bench-node3, bench-sim]

    - name: Run once more, ask for the same hosts as somebody else, and interrupt the run
      ansible.builtin.include_tasks: tasks/asked.yml
      vars:
        ask:
          interrupted: true
          anew: true
          end: interrupted in its window
          more: [-e, bundle_id=20260101T000000Z-smoke-default-0003, -e, duration=300]

    - name: The other was told who has them
      ansible.builtin.assert:
        that: asked.stdout is search('in use by \\w+@\\S+, run 20260101T000000Z-smoke-default-0003')
        fail_msg: "Got {{ asked.stdout }}"
        quiet: true

    - name: Tear down what it left, and what is down
      ansible.builtin.include_tasks: tasks/asked.yml
      vars:
        ask: {playbook: playbooks/teardown.yml}
      loop: [1, 2]

    - name: Look at the bundle that is finished by now
      ansible.builtin.assert:
        that:
          - manifest.interrupted == 'interrupted by the user'
          - own | map(attribute='status') | unique == ['ok']
          - own | map(attribute='host') | sort == ['bench-node1', 'bench-node2', 'bench-node3', 'bench-sim']
        fail_msg: "{{ manifest.interrupted }}; {{ own }}"
        quiet: true
      vars:
        bundle: "{{ base }}/here/runs/20260101T000000Z-smoke-default-0003"
        manifest: "{{ lookup('ansible.builtin.file', bundle ~ '/manifest.json') | from_json }}"
        own: "{{ manifest.collectors | selectattr('name', 'equalto', 'collector') }}"

    - name: Nothing is left on a host, but data
      ansible.builtin.assert:
        that:
          - "'changed=0' in asked.stdout"
          - (base ~ '/' ~ item ~ '/srv/runs') is not exists
        fail_msg: "{{ asked.stdout }}; {{ lookup('ansible.builtin.pipe', 'ls -AR ' ~ base ~ '/' ~ item ~ '/srv') }}"
        quiet: true
      loop: [bench-node1, bench-node2, bench-node3, bench-sim]

    - name: Put a stranger's file where binaries would go on one host
      ansible.builtin.shell:
        cmd: mkdir -p runs/.processes/.binaries && touch runs/.processes/.binaries/precious
        chdir: "{{ base }}/bench-node2/srv"
        creates: runs/.processes/.binaries/precious

    - name: Ask for a run on it
      ansible.builtin.include_tasks: tasks/asked.yml
      vars:
        ask: {says: wktriage only removes directories that it created}

    - name: The others are left as they were
      ansible.builtin.assert:
        that:
          - (base ~ '/' ~ item ~ '/srv/runs/.processes/wktriage-remote') is not exists
          - (base ~ '/bench-node2/srv/runs/.processes/.binaries/precious') is exists
        fail_msg: "Got {{ lookup('ansible.builtin.pipe', 'ls -AR ' ~ base ~ '/' ~ item ~ '/srv') }}"
        quiet: true
      loop: [bench-node1, bench-node2, bench-node3, bench-sim]

    - name: Pull the plug of a host
      ansible.builtin.command:
        argv:
          - "{{ ansible_playbook_python }}"
          - "{{ project }}/tests/support/sshhosts.py"
          - stop
          - "{{ base }}"
          - bench-node3
      changed_when: true

    - name: Ask for a run with it
      ansible.builtin.include_tasks: tasks/asked.yml
      vars:
        ask: {says: "bench-node3: Failed to connect", anew: true}
