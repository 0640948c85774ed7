---
DOCUMENTATION:
  module: wk_inspect
  short_description: Find out which WuKongIM a host will run
  author: WuKongIM triage harness authors (@WuKongIM)
  description:
    - Reports the host's platform, the binaries on the host or in an image, and the format of the nodes' data.
    - Changes nothing. Tasks only pass O(request), from which the action plugin derives the other options.
  options:
    request:
      description: The validated request, which role C(preflight) saves as C(wk_request).
      type: dict
    query:
      description: The strings to look for in binaries, and the name of the data's format marker.
      type: dict
      default: {}
    programs:
      description: Paths of the binaries.
      type: list
      elements: path
      default: []
    image:
      description: The image that contains O(programs), unless they are files of the host.
      type: str
    known_programs:
      description: Binaries from an earlier report, which need not be copied out of their image again.
      type: dict
      default: {}
    data_dirs:
      description: The data directories that the nodes will start with.
      type: list
      elements: path
      default: []
EXAMPLES: |
  - name: Inspect the binaries and the data
    wukongim.triage.wk_inspect:
      request: "{{ wk_request }}"
RETURN:
  report:
    description: The results, for C(wk_stack). It is empty if the controller needs nothing from this host.
    type: dict
    returned: success
    sample: {platform: [Linux, x86_64], data_formats: {/srv/data/node1: 2}}
  download:
    description: The C(url), C(checksums) and C(dest) of the release's archive for this host.
    type: dict
    returned: the request names a release that is not cached yet
