---
galaxy_info:
  role_name: run
  author: WuKongIM triage harness authors
  description: Runs one scenario and saves its evidence as a bundle.
  license: Apache-2.0
  min_ansible_version: "2.19"
  platforms:
    - name: GenericLinux
      versions: [all]
dependencies: []
