---
triage_extra_vars: {}
# A run with a fault in it vouches for nothing.
triage_purpose: "{{ 'lab' if lab_fault is defined else 'target' }}"
triage_judge: true
