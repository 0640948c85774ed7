---
DOCUMENTATION:
  module: wk_data
  short_description: Empty or keep the nodes' data on a host
  author: WuKongIM triage harness authors (@WuKongIM)
  description:
    - Data is only deleted in a data root with the harness's marker file, which a new or empty one gets.
  options:
    data_root:
      description: Absolute path of the directory for the nodes' data.
      type: str
      required: true
    mode:
      description: V(clean) empties the data root, V(accumulated) keeps its data.
      type: str
      choices: [clean, accumulated]
      required: true
    nodes:
      description: Names of the nodes' directories in it, which are created.
      type: list
      elements: str
      required: true
    project:
      description: Name of the stack, for the marker.
      type: str
      required: true
    image:
      description: An image with C(/bin/rm), to delete files that containers wrote as root.
      type: str
EXAMPLES: |
  - name: Empty the data root
    wukongim.triage.wk_data:
      data_root: /srv/data
      mode: clean
      nodes: [node1]
      project: wktriage
RETURN:
  report:
    description: The size of the data without logs, for C(wk_stack); null if it can't be read.
    type: dict
    returned: success
    sample: {data_bytes_at_start: 0}
