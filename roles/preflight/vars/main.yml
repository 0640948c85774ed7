---
# What the checks of the hosts depend on.
preflight_stack: >-
  {{ [wk_request.project, wk_request.data_root, wk_request.host_dir, wk_request.mode, preflight_checked.ports] }}
