# Tests on real processes.
add_isochron_test(
  chrony_test
  SOURCES chrony_test.cc
  LINK bench_processes truetime runtime_real
  LABELS cluster
  TIMEOUT 120)

# add_cluster_test(<name> <script> [ARGUMENT ...]): a script that runs nodes as processes.
function(add_cluster_test name script)
  add_node_test(cluster.${name} ${script} ${ARGN})
endfunction()

add_cluster_test(nodes nodes_test.py)
add_cluster_test(access access_test.py)
add_cluster_test(admission admission_test.py OneMachine TwoMachines)
add_cluster_test(replaced_keys admission_test.py Replacements)
set_property(TEST cluster.replaced_keys APPEND PROPERTY LABELS long)
add_cluster_test(connections connections_test.py)
if(NOT ISOCHRON_SANITIZE)
  # pgbench first loads 100,000 rows, which is too slow under a sanitizer.
  add_cluster_test(clients clients_test.py)
endif()
add_cluster_test(lost_disks lost_disks_test.py)
add_cluster_test(shard_loops shard_loops_test.py ByHand)
add_cluster_test(old_data_spreads shard_loops_test.py OldData)
set_property(TEST cluster.old_data_spreads APPEND PROPERTY LABELS long)
add_cluster_test(flashback flashback_test.py)
add_cluster_test(history history_test.py Quick)
add_cluster_test(holds_and_takeover history_test.py Slow)
set_property(TEST cluster.holds_and_takeover APPEND PROPERTY LABELS long)
add_cluster_test(second_cluster second_cluster_test.py)
add_cluster_test(broken_link broken_link_test.py)
if(NOT ISOCHRON_SANITIZE)
  add_cluster_test(staged_parts staged_parts_test.py)
  set_property(TEST cluster.staged_parts APPEND PROPERTY LABELS long)
  add_cluster_test(hard_statements hard_statements_test.py)
  add_cluster_test(long_statements long_statements_test.py)
  add_cluster_test(long_transactions long_transactions_test.py)
  add_cluster_test(large_data large_data_test.py)
  set_property(TEST cluster.large_data APPEND PROPERTY LABELS long)
endif()
add_cluster_test(spill spill_test.py)
if(ISOCHRON_SANITIZE)
  add_cluster_test(parallel_sessions long_statements_test.py -k parallel_sessions -k terminated)
  set_property(TEST cluster.parallel_sessions APPEND PROPERTY LABELS threads)
endif()
add_cluster_test(process process_test.py)
add_cluster_test(troubles troubles_test.py OneNode)
add_cluster_test(full_disk troubles_test.py FullDisk)
add_cluster_test(disks disks_test.py NodeAlone)
add_cluster_test(failing_disks disks_test.py FailingDisk SmallDisks)
set_property(TEST cluster.full_disk cluster.failing_disks APPEND PROPERTY LABELS long)
if(NOT ISOCHRON_SANITIZE)
  # A sanitizer intercepts the same system calls.
  add_library(failing_disk MODULE failing_disk.cc)
  add_cluster_test(passing_faults passing_faults_test.py $<TARGET_FILE:failing_disk> ThreeNodes)
  add_cluster_test(more_passing_faults passing_faults_test.py $<TARGET_FILE:failing_disk> NodeAlone
                   BadSector)
  set_property(TEST cluster.more_passing_faults APPEND PROPERTY LABELS long)
endif()
add_cluster_test(bank_while_nodes_are_killed chaos.py --harm kill --duration 15 --every 3)
add_cluster_test(bank_while_nodes_are_cut chaos.py --harm cut --duration 20 --every 4)
set_property(TEST cluster.bank_while_nodes_are_cut APPEND PROPERTY LABELS long)
