---
- name: Get the SSH command of each host
  wukongim.triage.wk_client:
    state: routed
    request: "{{ verifying_client_request }}"
  register: verifying_client_route

- name: Start the verifying client
  wukongim.triage.wk_client:
    state: started
    request: "{{ verifying_client_request }}"
    gateways: "{{ verifying_client_gateways }}"
    ssh: >-
      {{ dict(ansible_play_hosts | zip(ansible_play_hosts | map('extract', hostvars)
              | map(attribute='verifying_client_route.ssh', default=[]))) }}
  register: verifying_client_result
  run_once: true
