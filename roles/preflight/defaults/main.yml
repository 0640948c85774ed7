---
# Whether a stack will be brought up; tearing down needs no checkout.
preflight_needs_stack: true
# Whether this is a check without a run. In that case, the paths of the binaries are optional.
preflight_only_check: false
# Extra vars to use instead of those from the command line.
preflight_extra_vars: {}
preflight_purpose: target
preflight_once: false
