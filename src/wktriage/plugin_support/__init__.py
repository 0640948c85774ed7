"""What the Ansible plugins share with each other and with the command."""
