---
# Two files that stand in for the binaries of WuKongIM: each reads the configuration it is given and
# serves what was recorded of such a process. What they need lies in `binaries_home` where they run.
- name: Make the folders of the binaries
  ansible.builtin.file:
    path: "{{ item }}"
    state: directory
    mode: "0755"
  loop: ["{{ wukongim_binary | dirname }}", "{{ binaries_home }}"]

- name: Copy what serves
  ansible.builtin.copy:
    src: "{{ binaries_program }}"
    dest: "{{ binaries_home }}/wkreplay.pyz"
    mode: "0644"

- name: Copy the counts that they leave at their exit
  ansible.builtin.command:
    argv: [cp, -r, "{{ binaries_project }}/tests/fixtures/go-counts", "{{ binaries_home }}"]
    creates: "{{ binaries_home }}/go-counts"

- name: Write the binaries
  ansible.builtin.template:
    src: "{{ binaries_project }}/molecule/shared/templates/binary.py.j2"
    dest: "{{ item }}"
    mode: "0755"
  loop: ["{{ wukongim_binary }}", "{{ wkbench_binary }}"]

- name: Unpack what they serve
  ansible.builtin.command:
    argv:
      - "{{ ansible_playbook_python }}"
      - "{{ binaries_program }}"
      - unpack
      - "{{ binaries_archive }}"
      - "{{ binaries_home }}/recording"
    creates: "{{ binaries_home }}/recording"
