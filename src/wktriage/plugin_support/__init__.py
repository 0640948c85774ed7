"""Code shared by the Ansible plugins and the command line."""
