---
# In one task: two would be seconds apart on a busy host, and so would the windows.
- name: Start both simulators
  wukongim.triage.wk_members:
    state: started
    members: "{{ pair_stacks | map(attribute='sim') }}"
    delay: "{{ pair_requests[0].idle_seconds and pair_requests[0].idle_seconds + 1 }}"
