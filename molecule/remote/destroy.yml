---
- name: Destroy
  hosts: localhost
  connection: local
  gather_facts: false
  vars:
    ansible_python_interpreter: "{{ ansible_playbook_python }}"
    project: "{{ lookup('ansible.builtin.env', 'MOLECULE_PROJECT_DIRECTORY') }}"
    base: "{{ lookup('ansible.builtin.env', 'MOLECULE_EPHEMERAL_DIRECTORY') }}/stack/hosts"
  tasks:
    - name: Stop the hosts
      ansible.builtin.command:
        argv: ["{{ ansible_playbook_python }}", "{{ project }}/tests/support/sshhosts.py", down, "{{ base }}"]
        removes: "{{ base }}/subnet"

    - name: Remove what they wrote
      ansible.builtin.file:
        path: "{{ base | dirname }}"
        state: absent
