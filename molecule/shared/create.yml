---
- name: Create
  hosts: wk_stack
  gather_facts: false
  tasks:
    - name: Make the scenario's own folder
      ansible.builtin.file:
        path: "{{ runs_dir }}"
        state: directory
        mode: "0755"

    - name: Make a checkout and an image of stand-ins
      ansible.builtin.script:
        cmd: >-
          files/prepare.py checkout {{ lookup('ansible.builtin.pipe', wk_replay_program) | quote }}
          {{ wukongim_checkout | quote }}
        executable: "{{ ansible_playbook_python | quote }}"
      when: wukongim_checkout is defined

    - name: Make binaries that are stand-ins
      ansible.builtin.script:
        cmd: >-
          files/prepare.py binaries {{ lookup('ansible.builtin.pipe', wk_replay_program) | quote }}
          {{ directory }} {{ directory }} {{ ansible_playbook_python | quote }}
        executable: "{{ ansible_playbook_python | quote }}"
      vars:
        directory: "{{ wukongim_binary | dirname | quote }}"
      when: wukongim_binary is defined
