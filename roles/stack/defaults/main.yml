---
# The run's work directory on the controller. If empty, it is derived from the request.
stack_work_dir: ""
# Whether removing the stack also deletes the binaries that were copied to the hosts.
stack_forget: false
# Your own templates, in place of those in templates/.
stack_override_template: ""
stack_node_template: ""
stack_preset_template: ""
