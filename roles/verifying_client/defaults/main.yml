---
# The host:port of TCP gateways by node id, for attached nodes that advertise no usable address.
verifying_client_gateways: {}
