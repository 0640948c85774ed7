"""The command-line interface of wktriage, including the code that starts Ansible."""
