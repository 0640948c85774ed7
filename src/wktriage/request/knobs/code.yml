---
# What the servers are built from. Changed last, once workload and configuration are ruled out.
schema_version: 1
kind: code
knobs:
  - {name: code, default: the control's commit, components: [],
     affects: "The servers' code: a git ref that stack_build_command builds"}
