---
# ansible-galaxy collection build; the roles need the Python package wktriage on the controller.
namespace: wukongim
name: triage
version: 0.1.0
readme: README.md
authors:
  - WuKongIM triage harness authors
description: Says why a WuKongIM cluster is slow, from evidence
license: [Apache-2.0]
tags: [monitoring, performance, wukongim]
dependencies: {}
build_ignore:
  - .*
  - "*.egg-info"
  - Makefile
  - ansible.cfg
  - build
  - cases
  - collections
  - dist
  - docs
  - incidents
  - inventory
  - mkdocs.yml
  - molecule
  - pyproject.toml
  - requirements*
  - runs
  - scenarios
  - schemas
  - skills
  - src
  - tests/[!s]*
  - tests/s[!a]*
  - tools
  - triage.yml
