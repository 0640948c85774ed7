---
galaxy_info:
  role_name: workload
  author: WuKongIM triage harness authors
  description: Puts the load of a scenario on a started stack
  license: Apache-2.0
  min_ansible_version: "2.19"
  platforms:
    - name: GenericLinux
      versions: [all]
dependencies: []
