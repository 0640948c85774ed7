---
ansible:
  executor:
    args:
      ansible_playbook:
        - --inventory=${MOLECULE_PROJECT_DIRECTORY}/inventory/processes
        - --extra-vars=@${MOLECULE_PROJECT_DIRECTORY}/molecule/shared/vars/common.yml
        - --extra-vars=@${MOLECULE_PROJECT_DIRECTORY}/molecule/shared/vars/binaries.yml
        - --extra-vars={"wk_node_count":2,"wk_first_port":25600,"fault":"rolling-restart","fault_at":3}
