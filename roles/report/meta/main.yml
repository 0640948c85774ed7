---
galaxy_info:
  role_name: report
  author: WuKongIM triage harness authors
  description: Classifies a bundle and writes its reports
  license: Apache-2.0
  min_ansible_version: "2.19"
  platforms:
    - name: GenericLinux
      versions: [all]
dependencies: []
