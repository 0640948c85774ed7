---
# An example with one node per host and the simulator on a separate host, all reached over SSH.
# 1. Copy this directory to inventory/bench and enter the addresses of your hosts.
# 2. Set wk_benchmark_host to true below.
# 3. Run: wktriage check -i inventory/bench
# The hosts only need Python 3.8 or newer. The binaries are copied to them, unless you name installed ones:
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
    # The first port on each host. The simulator uses it, and the nodes use higher ports.
    wk_first_port: 21000
    # Directories on the hosts: data_root for the nodes' data (needs 2 GiB), host_dir for binaries and evidence.
    data_root: ~/wktriage/data
    host_dir: ~/wktriage/files
    # Set this to true only if wktriage may run load on these hosts and empty their data directories.
    wk_benchmark_host: false
