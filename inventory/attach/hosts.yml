---
# A cluster that runs already: nothing in it is started, changed or stopped, and no checkout is needed.
# "wktriage triage --attach CLUSTER" uses this inventory, and sets stack_project or wk_api_urls.
wk_stack:
  hosts:
    localhost:
      ansible_connection: local
      ansible_python_interpreter: "{{ ansible_playbook_python }}"
      ansible_remote_tmp: /tmp # its user may have no home
  vars:
    stack_driver: attach
