---
DOCUMENTATION:
  module: wk_stack
  short_description: Plan a stack, and record what was made
  author: WuKongIM triage harness authors (@WuKongIM)
  description:
    - >-
      Calls the driver of the request. The driver's task file in role C(stack) calls this module, and does the work on
      the hosts.
  options:
    request:
      description: The validated request, which role C(preflight) saves as C(wk_request).
      type: dict
      required: true
    state:
      description:
        - V(downloaded) explains a failure in O(downloads). V(described) shows the detected version of WuKongIM.
        - V(placed) returns the variables for the hosts' tasks and templates.
        - V(recorded) keeps a copy of the configuration of a process, for fingerprint and bundle, and returns it.
        - V(identified) writes C(stack.json). V(created) writes C(topology.json), too, and restores a snapshot of data.
        - V(started) and V(absent) start and remove a stack that runs on the controller, such as a replay.
      type: str
      required: true
      choices: [downloaded, described, placed, recorded, identified, created, started, absent]
    downloads:
      description: The results of C(get_url) for the archives of a release.
      type: list
      elements: dict
      default: []
    work_dir:
      description: The run's work directory; empty for that of the request.
      type: path
      default: ""
    hosts:
      description: Inventory names of the stack's hosts.
      type: list
      elements: str
      default: [localhost]
    reports:
      description: For each host, the reports of the driver's modules.
      type: dict
      default: {}
    templates:
      description: The user's own templates, which become part of the fingerprint.
      type: list
      elements: str
      default: []
    sources:
      description: >-
        The names of the configuration templates under the keys C(node) and C(sim). A verdict uses them to say which
        file to correct.
      type: dict
      default: {}
    process:
      description: Name of the node or simulator. Needed for V(recorded).
      type: str
    config:
      description: Text of its configuration file. Needed for V(recorded).
      type: str
EXAMPLES: |
  - name: Plan the stack
    wukongim.triage.wk_stack:
      state: placed
      request: "{{ stack_request }}"
