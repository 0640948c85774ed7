---
DOCUMENTATION:
  module: wk_host_probe
  short_description: Inspect a host before a run
  author: WuKongIM triage harness authors (@WuKongIM)
  description:
    - Reports clock, boot id, free disk space, which processes use the TCP ports that
      the stack needs, and which other hosts can't be reached.
    - Changes nothing. Unknown values are C(null), for example without C(/proc).
  options:
    directories:
      description: The harness's directories by variable name. They need not exist yet.
      type: dict
      required: true
    wipe:
      description: Whether the run will empty C(data_root).
      type: bool
      default: false
    peers:
      description: Addresses at which the stack's processes will reach each other, as C(address:port).
      type: list
      elements: str
      default: []
    docker:
      description: The C(project) and C(image) of a stack that needs Docker on the host.
      type: dict
      default: {}
    ports:
      description: TCP ports that the stack will listen on.
      type: list
      elements: int
      default: []
    own_directory:
      description:
        - Directory of the harness's own processes on the host. Ports that they use count as free.
      type: path
      default: ''
EXAMPLES: |
  - name: Check the host
    wukongim.triage.wk_host_probe:
      directories: {data_root: /srv/wktriage/data}
      ports: [15001, 19091]
RETURN:
  probe:
    description: The results.
    type: dict
    returned: success
    sample:
      answered_at: 1760000000.4
      asked_at: 1760000000.0
      data_root_problem: null
      boot_id: 3f2b0d3e-9d0c-4b8e-9a57-3f6ad1d4f1b0
      disks: {data_root: {free_bytes: 80000000000, total_bytes: 250000000000, filesystem: ext4}}
      epoch: 1760000000.123
      taken: {"15001": "pid 812 (nginx)"}
      unreached: {"node2.bench:21013": Name or service not known}
