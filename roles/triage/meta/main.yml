---
galaxy_info:
  role_name: triage
  author: WuKongIM triage harness authors
  description: Runs a scenario, classifies it and writes the report
  license: Apache-2.0
  min_ansible_version: "2.19"
  platforms:
    - name: GenericLinux
      versions: [all]
dependencies: []
