---
galaxy_info:
  role_name: stack
  author: WuKongIM triage harness authors
  description: Creates, starts or removes the cluster under test.
  license: Apache-2.0
  min_ansible_version: "2.19"
  platforms:
    - name: GenericLinux
      versions: [all]
dependencies: []
