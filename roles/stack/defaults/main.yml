---
# The harness's own folder of the run. Not needed to remove a stack.
stack_work_dir: ""
# Whether what a driver keeps on hosts for the next run goes, too.
stack_forget: false
# Your own templates, in place of those in templates/.
stack_override_template: ""
stack_node_template: ""
stack_preset_template: ""
# Driver replay: where on each host the recording and the stand-in program lie.
stack_replay_dir: "{{ stack_request.host_dir }}/.replay/{{ stack_request.project }}"
# Driver replay: where the stand-ins listen, and where the collector beside them reaches them.
stack_replay_address: 127.0.0.1
# Driver replay: the Python (3.8 or newer) that runs them on the hosts.
stack_replay_python: "{{ ansible_python_interpreter | default('python3') }}"
