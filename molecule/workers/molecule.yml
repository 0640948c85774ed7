---
# The hosts of scenario remote (tests/support/sshhosts.py), with one for a node and two for the load.
ansible:
  executor:
    args:
      ansible_playbook:
        - --inventory=localhost,
        - --extra-vars=@${MOLECULE_PROJECT_DIRECTORY}/molecule/shared/vars/binaries.yml
        - --extra-vars=load_hosts=2
        - --extra-vars=node_hosts=1
  playbooks:
    create: ../remote/create.yml
    destroy: ../remote/destroy.yml
