---
# Hosts with an SSH server each, in namespaces of their own, and stand-ins for the binaries on them.
- name: Create
  hosts: localhost
  connection: local
  gather_facts: false
  vars:
    ansible_python_interpreter: "{{ ansible_playbook_python }}"
    project: "{{ lookup('ansible.builtin.env', 'MOLECULE_PROJECT_DIRECTORY') }}"
    base: "{{ lookup('ansible.builtin.env', 'MOLECULE_EPHEMERAL_DIRECTORY') }}/stack/hosts"
    wk_replay_program: >-
      {{ ansible_playbook_python | quote }}
      {{ lookup('ansible.builtin.env', 'MOLECULE_PROJECT_DIRECTORY') | quote }}/molecule/shared/files/standin.py pack
  tasks:
    - name: Start the hosts
      ansible.builtin.command:
        argv:
          - "{{ ansible_playbook_python }}"
          - "{{ project }}/tests/support/sshhosts.py"
          - up
          - "{{ base }}"
          - "{{ node_hosts | default('3') }}"
          - "{{ load_hosts | default('1') }}"
        creates: "{{ base }}/hosts.yml"

    - name: Make binaries that are stand-ins
      ansible.builtin.script:
        cmd: >-
          ../shared/files/prepare.py binaries {{ lookup('ansible.builtin.pipe', wk_replay_program) | quote }}
          {{ wukongim_binary | dirname | quote }} {{ base | quote }}/here/standin /usr/bin/python3
        executable: "{{ ansible_playbook_python | quote }}"

    - name: Give every host what they serve
      ansible.builtin.command:
        argv: [cp, -r, "{{ base }}/here/standin", "{{ base }}/{{ item }}/srv/standin"]
        creates: "{{ base }}/{{ item }}/srv/standin"
      loop: >-
        {{ (lookup('ansible.builtin.file', base ~ '/hosts.yml') | from_json).wk_stack.children.wk_nodes.hosts
           | list + ['bench-sim'] }}
