---
# The hosts of scenario remote (tests/support/sshhosts.py), with a second one for the load.
ansible:
  executor:
    args:
      ansible_playbook:
        - --inventory=localhost,
        - --extra-vars=@${MOLECULE_PROJECT_DIRECTORY}/molecule/shared/vars/binaries.yml
        - --extra-vars=load_hosts=2
  playbooks:
    create: ../remote/create.yml
    destroy: ../remote/destroy.yml
