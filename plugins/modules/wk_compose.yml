---
DOCUMENTATION:
  module: wk_compose
  short_description: Create and remove the stack's containers on a host
  author: WuKongIM triage harness authors (@WuKongIM)
  description:
    - Calls C(docker) and C(docker compose) on the host.
    - Refuses to remove a project with containers that the harness did not create.
  options:
    state:
      description:
        - V(built) finds or builds the image. V(empty) replaces an earlier stack with an empty O(directory).
        - V(created) creates the containers of O(services). C(wk_members) starts them.
        - V(absent) removes containers and O(directory), but keeps data.
      type: str
      required: true
      choices: [built, empty, created, absent]
    project:
      description: Name of the Compose project.
      type: str
      required: true
    directory:
      description: The stack's directory on the host.
      type: path
    files:
      description: Compose files on the host; later ones override earlier ones.
      type: list
      elements: str
    services:
      description: The services to create. The image is built for the first.
      type: list
      elements: str
    image:
      description: The name of the image. A container of this image is also used to delete data that is owned by root.
      type: str
    build:
      description: >-
        When to build. V(auto) builds the image if it is missing, if it was built from another O(source), or if it has
        no source label and is older than O(source_changed_at).
      type: str
      choices: [auto, always, never]
      default: never
    source:
      description: Identifies the state of the checkout. It becomes a label of the image.
      type: str
      default: ""
    source_changed_at:
      description: When the code last changed, in epoch seconds. With V(0), every image without a label is outdated.
      type: float
      default: 0
    data:
      description:
        - >-
          The data directories for V(created). The keys are C(root), C(nodes) (the names of its subdirectories),
          C(project) and C(mode).
        - >-
          Mode V(clean) empties the root only if it contains wktriage's marker file. The marker is created when the
          root is new or empty.
      type: dict
    env:
      description: Values of the variables in the compose files.
      type: dict
      default: {}
    query:
      description: What to look for in the binaries that the containers run (V(created)), as for C(wk_inspect).
      type: dict
    known_programs:
      description: Binaries from an earlier report, which need not be copied out of their image again.
      type: dict
      default: {}
EXAMPLES: |
  - name: Remove the stack
    wukongim.triage.wk_compose:
      state: absent
      project: wktriage
      directory: /srv/runs/.compose/wktriage
RETURN:
  report:
    description: Facts about the image or the containers, for C(wk_stack).
    type: dict
    returned: success
    sample: {image_id: "sha256:0e5b...", image_built: false}
