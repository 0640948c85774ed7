---
# What all Molecule scenarios share. A scenario's molecule.yml says only what is different.
prerun: false
driver:
  name: default
  options:
    managed: false
ansible:
  executor:
    args:
      ansible_playbook:
        - --inventory=${MOLECULE_PROJECT_DIRECTORY}/inventory/replay
        - --extra-vars=@${MOLECULE_PROJECT_DIRECTORY}/molecule/shared/vars/common.yml
  env:
    # Use the project's settings, but an output format in which Molecule can count changes.
    ANSIBLE_CONFIG: ${MOLECULE_PROJECT_DIRECTORY}/ansible.cfg
    ANSIBLE_STDOUT_CALLBACK: ansible.builtin.default
    ANSIBLE_NOCOLOR: "1"
    WKTRIAGE_SETTINGS: "off"
  playbooks:
    create: ../shared/create.yml
    destroy: ../shared/destroy.yml
scenario:
  test_sequence: [destroy, create, converge, destroy]
