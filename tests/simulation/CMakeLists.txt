find_package(Python3 REQUIRED COMPONENTS Interpreter)

add_subdirectory(explorer)
add_subdirectory(playground)
add_subdirectory(protocol)

# These tests need complete nodes.
if(NOT ISOCHRON_CORE)
  add_isochron_test(
    simulation_test
    SOURCES
      cut_off_test.cc
      forwarding_test.cc
      joins_test.cc
      leaders_test.cc
      local_reads_test.cc
      order_entry_test.cc
      placements_test.cc
      reports_test.cc
      round_trips_test.cc
      rule_switch_test.cc
      serial_test.cc
      shop_test.cc
      shortcuts_test.cc
      splits_test.cc
      true_reads_test.cc
      zoned_cluster.cc
      far_rows_test.cc
      change_costs_test.cc
    LINK simulation_nodes
    LABELS simulation
    LONG "PX_LEASE$"
    TIMEOUT 1800)
endif()

# This test reads the real clock. So it lacks the label `simulation`, which scripts/test runs at the
# lowest priority.
add_test(NAME simulation.campaign_script
         COMMAND ${Python3_EXECUTABLE} -B ${CMAKE_CURRENT_SOURCE_DIR}/campaign_script_test.py)
set_tests_properties(simulation.campaign_script PROPERTIES LABELS campaign TIMEOUT 300)

add_test(NAME simulation.fresh_seeds
         COMMAND ${Python3_EXECUTABLE} -B ${CMAKE_CURRENT_SOURCE_DIR}/fresh_seeds.py
                 $<TARGET_FILE:isochron> 8)
set_tests_properties(simulation.fresh_seeds PROPERTIES LABELS simulation TIMEOUT 1800)

# add_seeds(<name> <scenario> <seeds> <count> <labels>): runs seeds of a scenario, and checks that
# the first <count> of them give the same events in a second process.
function(add_seeds name scenario seeds count labels)
  add_test(NAME simulation.seeds.${name}
           COMMAND ${Python3_EXECUTABLE} -B ${CMAKE_CURRENT_SOURCE_DIR}/seeds_test.py
                   $<TARGET_FILE:isochron> ${scenario} ${seeds} ${count})
  # scripts/test runs these at the lowest priority, so one may last as long as all other tests.
  set_tests_properties(simulation.seeds.${name} PROPERTIES LABELS "${labels}" TIMEOUT 3600)
endfunction()

set(transactional bank append register write-skew long-fork phantom external rebalance txn-liar)
set(steered reshape reshape-faults forget clocks sql-clocks sql-master)

# The default run takes the first seeds of each scenario, and the long run goes on from there.
foreach(scenario runtime truetime truetime-liar storage last-copy paxos paxos-reconfig paxos-liar
        paxos-witness paxos-slow paxos-rest witnesses mend
        ${transactional}
        hot-row reads reference large drop hand-over cycles wound-wait ${steered}
        routes planned give-way thresholds
        truetime-leap cluster-time truetime-neighbours gossip
        sql-constraints sql-levels sql-load
        sql-history sql-jobs sql-liveness sql-bulk sql-forward sql-local-reads sql-cut-off
        sql-across sql-overload sql-ids sql-notify sql-tenants sql-sets
        sql-bank sql-append sql-schema sql-migrate sql-coordinate sql-lease sql-replay sql-audit
        sql-rights sql-serial sql-loops sql-regions sql-stream sql-backup sql-schedule
        sql-subscription sql-standby sql-routes sql-thresholds
        sql-rebalance sql-broken-link sql-replace sql-recover sql-upgrade sql-passing-faults)
  if(ISOCHRON_CORE AND scenario MATCHES "^sql-")
    continue()
  endif()
  if(ISOCHRON_SANITIZE)
    add_seeds(${scenario} ${scenario} 1-10 3 simulation)
    continue()
  endif()
  set(first 1-40 3)
  set(more 41-100 27)
  if(scenario STREQUAL "storage")
    set(more 41-250 27)  # 250 seeds flip 2,000 bits.
  elseif(scenario IN_LIST steered)
    set(first 1-24 1)
    set(more 25-120 4)
  elseif(scenario MATCHES "^(truetime-neighbours|gossip)$")  # Dozens of nodes.
    set(first 1-8 1)
    set(more 9-60 4)
  elseif(scenario STREQUAL "cluster-time")  # Two simulated minutes of polls for each seed.
    set(first 1-4 1)
    set(more 5-100 4)
  elseif(scenario STREQUAL "paxos-slow")  # Five simulated minutes for each seed.
    set(first 1-4 1)
    set(more 5-40 2)
  elseif(scenario STREQUAL "routes")
    set(first 1-24 1)
    set(more 25-150 4)
  elseif(scenario MATCHES "^(planned|give-way)$")
    set(first 1-16 1)
    set(more 17-80 4)
  elseif(scenario STREQUAL "thresholds")  # One seed for each of its workloads.
    set(first 1-6 1)
    set(more 7-36 2)
  elseif(scenario STREQUAL "sql-routes")
    set(first 1-2 1)
    set(more 3-40 2)
  elseif(scenario STREQUAL "sql-thresholds")  # The long run has each of its scenarios twice.
    set(first 4-6 1)
    set(more 7-28 2)
  elseif(scenario STREQUAL "sql-sets")  # One seed for each of its scenarios.
    set(first 1-5 1)
    set(more 6-20 1)
  elseif(scenario STREQUAL "sql-tenants")
    set(first 1-3 1)
    set(more 4-15 1)
  elseif(scenario STREQUAL "paxos-rest")
    set(first 1-12 1)
    set(more 13-100 4)
  elseif(scenario IN_LIST transactional)
    set(first 1-12 1)
    set(more 13-100 29)
  elseif(scenario MATCHES
         "^(sql-(backup|schedule|migrate|history|jobs|liveness|bulk|loops|stream)|hot-row)$")
    # Several seconds for each seed.
    set(first 1-4 1)
    set(more 5-20 4)
  elseif(scenario MATCHES "^sql-(constraints|levels|load|forward|replay|audit|rights)$")
    set(first 1-5 1)
    set(more 6-40 4)
  elseif(scenario MATCHES "^sql-(subscription|local-reads|cut-off|across|overload|ids|notify)$")
    set(first 1-3 1)
    set(more 4-20 2)
  elseif(scenario MATCHES "^(sql-regions|witnesses)$")  # Up to ten seconds for each seed.
    set(first 1-3 1)
    set(more 4-20 2)
  elseif(scenario STREQUAL "sql-standby")  # Two clusters.
    set(first 1-2 1)
    set(more 3-20 2)
  elseif(scenario MATCHES "^(cycles|wound-wait)$")  # Each seed has hundreds of conflicts.
    set(first 1-2 1)
    set(more 3-20 2)
  elseif(scenario STREQUAL "sql-serial")  # serial_test.cc runs the first six.
    set(first 7-7 1)
    set(more 8-80 4)
  elseif(scenario STREQUAL "sql-bank")  # Few seeds read the past on a node that has just woken.
    set(first 1-12 1)
    set(more 13-60 4)
  elseif(scenario MATCHES "^(sql-|reads|reference|large|drop|hand-over)")
    # About a second for each seed.
    set(first 1-12 1)
    set(more 13-20 4)
  endif()
  add_seeds(${scenario} ${scenario} ${first} simulation)
  add_seeds(${scenario}.long ${scenario} ${more} "simulation;long")
endforeach()

if(NOT ISOCHRON_SANITIZE)
  add_seeds(huge huge 1-6 1 "simulation;long")
endif()
