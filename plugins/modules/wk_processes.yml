---
DOCUMENTATION:
  module: wk_processes
  short_description: Create and remove the stack's processes on a host
  author: WuKongIM triage harness authors (@WuKongIM)
  description:
    - Prepares the nodes and the simulator of a host. Each has its own directory, and a supervisor that
      restarts it if it ends. C(wk_members) starts them.
  options:
    state:
      description:
        - C(created) installs the supervisor and the configuration files without starting anything. It first
          stops and removes an earlier stack.
        - C(absent) stops and removes the processes, but keeps data.
      type: str
      required: true
      choices: [created, absent]
    directory:
      description: The stack's directory on the host.
      type: path
      required: true
    processes:
      description:
        - The processes to create, each with C(name), C(argv), C(config_file), C(sha256) of its program, C(env) and
          C(stop_seconds).
      type: list
      elements: dict
      default: []
    configs:
      description: The text of each process's C(config_file), by the name of the process.
      type: dict
      default: {}
    data:
      description:
        - >-
          The data directories for V(created). The keys are C(root), C(nodes) (the names of its subdirectories),
          C(project) and C(mode).
        - >-
          Mode V(clean) empties the root only if it contains wktriage's marker file. The marker is created when the
          root is new or empty.
      type: dict
      default: {}
    forget_binaries:
      description: Whether C(absent) also removes the copied binaries.
      type: bool
      default: false
    data_root:
      description: If set, C(absent) fails when it finds no stack although nodes are still using this data directory.
      type: path
      default: ""
EXAMPLES: |
  - name: Remove the stack
    wukongim.triage.wk_processes:
      state: absent
      directory: /srv/runs/.processes/wktriage
RETURN:
  report:
    description: Facts about the host's part of the stack.
    type: dict
    returned: state is created
    sample:
      python: /usr/bin/python3
