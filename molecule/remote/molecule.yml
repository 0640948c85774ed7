---
ansible:
  executor:
    args:
      ansible_playbook:
        - --inventory=localhost,
        - --extra-vars=@${MOLECULE_PROJECT_DIRECTORY}/molecule/shared/vars/binaries.yml
  playbooks:
    create: create.yml
    destroy: destroy.yml
