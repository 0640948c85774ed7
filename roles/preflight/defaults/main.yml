---
# Whether a stack will be brought up; tearing down needs no checkout.
preflight_needs_stack: true
# Whether nothing will run, only a check of what could.
preflight_only_check: false
# What to run instead of what was typed.
preflight_extra_vars: {}
preflight_purpose: target
preflight_once: false
