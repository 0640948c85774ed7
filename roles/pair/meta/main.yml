---
galaxy_info:
  role_name: pair
  author: WuKongIM triage harness authors
  description: Runs two scenarios in parallel on two stacks.
  license: Apache-2.0
  min_ansible_version: "2.19"
  platforms:
    - name: GenericLinux
      versions: [all]
dependencies: []
