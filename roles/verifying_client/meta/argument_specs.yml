---
argument_specs:
  main:
    short_description: Start the verifying client
    description:
      - The run must be open and its nodes must be ready. The client creates users and channels, and sends messages
        until the entry point C(finish) is called or the playbook ends.
      - The client runs on the controller. If it cannot connect to a node directly, it uses a tunnel through the
        SSH connection to the node's host.
    options:
      verifying_client_request: &request
        type: dict
        required: true
        description: The validated request, which role C(preflight) saves as C(wk_request).
      verifying_client_gateways:
        type: dict
        default: {}
        description: The C(host:port) of TCP gateways by node id, for attached nodes that advertise no usable address.
  finish:
    short_description: Let the client read all channels from all nodes, and wait until it exits
    options:
      verifying_client_request: *request
