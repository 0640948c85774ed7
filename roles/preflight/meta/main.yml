---
galaxy_info:
  role_name: preflight
  author: WuKongIM triage harness authors
  description: Checks the request and the hosts before anything starts.
  license: Apache-2.0
  min_ansible_version: "2.19"
  platforms:
    - name: GenericLinux
      versions: [all]
dependencies: []
