---
triage_extra_vars: {}
# A run of the fault lab gets its own purpose, so that it is never used as a baseline.
triage_purpose: "{{ 'lab' if lab_fault is defined else 'target' }}"
triage_judge: true
