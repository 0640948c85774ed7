---
schema_version: 1
purpose: Take one node off the network, from its peers and from its users
mechanism: disconnection
element: network of the node
components: [node_process, transport]
targets: nodes:1
at: window
after_s: 8
inject:
  - {do: disconnect}
heal:
  - {do: reconnect}
check: {do: state, equals: disconnected}
labels:
  - label: send_path
    when: {signal: send_errors, op: ">", value: 0}
    also_ok: [online_churn]
    names_target: true
  - label: send_path
    when: {signal: recv_errors, op: ">", value: 0}
    also_ok: [online_churn, delivery_path]
    names_target: true
