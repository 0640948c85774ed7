---
# The run's work directory on the controller. If empty, it is derived from the request.
stack_work_dir: ""
# Whether removing the stack also deletes the binaries that were copied to the hosts.
stack_forget: false
# Your own templates, in place of those in templates/.
stack_override_template: ""
stack_node_template: ""
stack_preset_template: ""
# The directory on each host for the recording and the replay server.
stack_replay_dir: "{{ stack_request.host_dir }}/.replay/{{ stack_request.project }}"
# The address on which the replay servers listen.
stack_replay_address: 127.0.0.1
# The Python interpreter (3.8 or newer) that runs the replay servers.
stack_replay_python: "{{ ansible_python_interpreter | default('python3') }}"
