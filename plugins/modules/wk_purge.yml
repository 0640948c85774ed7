---
DOCUMENTATION:
  module: wk_purge
  short_description: Remove the files that runs left on a host
  author: WuKongIM triage harness authors (@WuKongIM)
  description:
    - Removes the nodes' data, copied binaries, and evidence that was not fetched.
    - Only removes directories with the harness's marker, and follows no links. The data root itself
      is kept, but empty.
  options:
    data_root:
      description: Directory of the nodes' data.
      type: path
      required: true
    host_dir:
      description: Directory of binaries and evidence.
      type: path
      required: true
EXAMPLES: |
  - name: Remove what runs left
    wukongim.triage.wk_purge:
      data_root: /srv/wktriage/data
      host_dir: /srv/wktriage/runs
RETURN:
  msg:
    description: What was removed, with its size.
    type: str
    returned: success
