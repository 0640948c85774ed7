---
# An example to copy: one node a host over SSH, the simulator on a host of its own. Put your hosts'
# addresses in, say below that they may be loaded, and ask: wktriage check -i inventory/bench
# Hosts need Python 3.8 and nothing else; the binaries are copied there, or are there already:
# --wukongim-binary host:/opt/wukongim/wukongim
wk_stack:
  children:
    wk_nodes:
      hosts:
        bench-node1:
          ansible_host: 10.0.0.11
        bench-node2:
          ansible_host: 10.0.0.12
        bench-node3:
          ansible_host: 10.0.0.13
          # Where the other hosts reach it, if that is not ansible_host:
          # wk_address: 192.168.7.13
    wk_sim:
      hosts:
        bench-sim:
          ansible_host: 10.0.0.14
        # Scenarios of wkbench run have a worker on each of these hosts:
        # bench-sim2:
        #   ansible_host: 10.0.0.15
    # Optional: hosts from which a fault may load the network or the cluster.
    wk_load:
      hosts: {}
  vars:
    stack_driver: processes
    # The user that you log in as.
    ansible_user: bench
    # The first of the ports on a host: the simulator's; the nodes' follow.
    wk_first_port: 21000
    # On the hosts, where ~ is that user's home: data of the nodes (2 GiB), then binaries and evidence.
    data_root: ~/wktriage/data
    host_dir: ~/wktriage/files
    # Say true only of hosts that may be loaded, and whose data directories may be emptied.
    wk_benchmark_host: false
