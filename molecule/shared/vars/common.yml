---
# Extra vars of every scenario: nothing outside of the scenario's own folder is written.
runs_dir: "{{ lookup('ansible.builtin.env', 'MOLECULE_EPHEMERAL_DIRECTORY') }}/stack/runs"
data_root: "{{ lookup('ansible.builtin.env', 'MOLECULE_EPHEMERAL_DIRECTORY') }}/stack/data"
stack_project: "wktriage-{{ lookup('ansible.builtin.env', 'MOLECULE_SCENARIO_NAME') }}"
fail_on: never
profile_seconds: 0
# Prints the file of the stand-ins' program.
wk_replay_program: >-
  {{ ansible_playbook_python | quote }}
  {{ lookup('ansible.builtin.env', 'MOLECULE_PROJECT_DIRECTORY') | quote }}/molecule/shared/files/standin.py pack
wk_first_bundle: 20260101T000000Z-custom-0001
wk_second_bundle: 20260101T000000Z-custom-0002
wk_check_bundle: "{{ playbook_dir }}/../shared/files/check_bundle.py"
