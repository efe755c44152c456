add_isochron_test(
  server_test
  SOURCES
    local_cluster_test.cc
    monitor_test.cc
    simulated_node.cc
    network_switch_test.cc
    node_sizes_test.cc
    node_test.cc
    probation_test.cc
    shard_loops_test.cc
    transaction_rows_test.cc
  LINK loop_load server runtime_simulated)
add_subdirectory(http)
