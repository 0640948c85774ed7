---
galaxy_info:
  role_name: faults
  author: WuKongIM triage harness authors
  description: Injects the requested fault into a running stack, and heals it
  license: Apache-2.0
  min_ansible_version: "2.19"
  platforms:
    - name: GenericLinux
      versions: [all]
dependencies: []
