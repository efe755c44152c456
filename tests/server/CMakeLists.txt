add_isochron_test(
  server_test
  SOURCES
    directory_test.cc
    local_cluster_test.cc
    monitor_test.cc
    simulated_node.cc
    network_switch_test.cc
    node_sizes_test.cc
    node_test.cc
    probation_test.cc
    scale_test.cc
    shard_loops_test.cc
    transaction_rows_test.cc
    redaction_test.cc
  LINK large_cluster loop_load server runtime_simulated)
add_subdirectory(http)
