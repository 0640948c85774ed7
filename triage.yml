---
# ansible-playbook triage.yml -e scenario=mixed-highrate
# The first time, add -e wukongim_checkout=~/src/WuKongIM. The value is saved for later runs.
- name: Triage a WuKongIM cluster
  ansible.builtin.import_playbook: playbooks/triage.yml
