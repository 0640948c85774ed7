---
- name: Stop and remove the replay servers
  ansible.builtin.command:
    argv: ["{{ stack_replay_python }}", "{{ stack_replay_dir }}/wkreplay.pyz", remove, --dir, "{{ stack_replay_dir }}"]
    removes: "{{ stack_replay_dir }}/wkreplay.pyz"
  register: stack_result
