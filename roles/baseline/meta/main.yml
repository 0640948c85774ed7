---
galaxy_info:
  role_name: baseline
  author: WuKongIM triage harness authors
  description: Requires a healthy smoke-default run before any other scenario.
  license: Apache-2.0
  min_ansible_version: "2.19"
  platforms:
    - name: GenericLinux
      versions: [all]
dependencies: []
