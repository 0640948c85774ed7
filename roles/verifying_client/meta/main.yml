---
galaxy_info:
  role_name: verifying_client
  author: WuKongIM triage harness authors
  description: Runs a client that records what its users send and receive
  license: Apache-2.0
  min_ansible_version: "2.19"
  platforms:
    - name: GenericLinux
      versions: [all]
dependencies: []
