---
# ansible-playbook triage.yml -e scenario=mixed-highrate
# The first time, add -e wukongim_checkout=~/src/WuKongIM: it is remembered.
- name: Triage a WuKongIM cluster
  ansible.builtin.import_playbook: playbooks/triage.yml
