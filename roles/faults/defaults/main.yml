---
# The request has the fault and its options; role preflight sets wk_request.
faults_request: "{{ wk_request }}"
