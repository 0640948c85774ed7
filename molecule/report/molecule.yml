---
ansible:
  playbooks:
    create: create.yml
scenario:
  test_sequence: [destroy, create, check, converge, idempotence, verify, destroy]
