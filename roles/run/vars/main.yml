---
run_requests: "{{ [run_request, run_beside] | select }}"
