find_package(Python3 REQUIRED COMPONENTS Interpreter)

add_isochron_test(
  simulation_test
  SOURCES
    campaign_test.cc
    clock_exchange_test.cc
    group_truth_test.cc
    sent_messages_test.cc
  LINK simulation
  LABELS simulation
  TIMEOUT 1800)

# A bounded slice of the seeds of each scenario, and the same again in another process: `isochron sim` runs as many as
# wanted. 250 seeds of `storage` are 2,000 bits that turn. Sanitizers are slow, and have fewer.
foreach(scenario runtime truetime truetime-liar storage paxos paxos-reconfig paxos-liar bank append register write-skew
        long-fork phantom external rebalance txn-liar sql-bank sql-append
        sql-schema sql-rebalance last-copy sql-broken-link sql-replace sql-recover)
  set(seeds 1-100)
  if(scenario STREQUAL "storage")
    set(seeds 1-250)
  endif()
  set(seeds_twice 1-30)
  # Whole nodes, with all that SQL does.
  if(scenario MATCHES "^sql-")
    set(seeds 1-20)
    set(seeds_twice 1-5)
  endif()
  if(ISOCHRON_SANITIZE)
    set(seeds 1-10)
    set(seeds_twice 1-3)
  endif()
  add_test(NAME simulation.seeds.${scenario} COMMAND isochron sim --scenario ${scenario} --seeds ${seeds} --probes)
  add_test(
    NAME simulation.determinism.${scenario}
    COMMAND ${Python3_EXECUTABLE} -B ${CMAKE_CURRENT_SOURCE_DIR}/determinism_test.py $<TARGET_FILE:isochron>
            ${seeds_twice} ${scenario})
  set_tests_properties(simulation.seeds.${scenario} simulation.determinism.${scenario}
                       PROPERTIES LABELS simulation TIMEOUT 1800)
endforeach()
