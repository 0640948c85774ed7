---
- name: Unpack a recorded incident, as a bundle to judge
  hosts: wk_stack
  gather_facts: false
  tasks:
    - name: Unpack it
      ansible.builtin.command:
        argv: [wktriage, incidents, unpack, p01, "{{ runs_dir }}/p01"]
        creates: "{{ runs_dir }}/p01"
