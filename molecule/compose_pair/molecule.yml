---
ansible:
  executor:
    args:
      ansible_playbook:
        - --inventory=${MOLECULE_PROJECT_DIRECTORY}/inventory/compose
        - --extra-vars=@${MOLECULE_PROJECT_DIRECTORY}/molecule/shared/vars/common.yml
        - --extra-vars=@${MOLECULE_PROJECT_DIRECTORY}/molecule/shared/vars/standins.yml
