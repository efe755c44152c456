# A smoke test runs a benchmark on a small scale. It checks the output, not the size of the figures.
if(ISOCHRON_SANITIZE)
  return()
endif()
add_test(NAME bench.page COMMAND ${Python3_EXECUTABLE} -B ${CMAKE_CURRENT_SOURCE_DIR}/page_test.py)
set_tests_properties(bench.page PROPERTIES LABELS bench TIMEOUT 120)
add_test(NAME bench.hot_sources
         COMMAND ${Python3_EXECUTABLE} -B ${CMAKE_CURRENT_SOURCE_DIR}/hot_sources_test.py
                 ${CMAKE_BINARY_DIR})
set_tests_properties(bench.hot_sources PROPERTIES LABELS bench TIMEOUT 120)
foreach(name bulk paxos real_size shards standbys transactions)
  add_test(NAME ${name}_bench.smoke
           COMMAND ${Python3_EXECUTABLE} -B ${CMAKE_CURRENT_SOURCE_DIR}/${name}_test.py
                   $<TARGET_FILE:isochron>)
  set_tests_properties(${name}_bench.smoke PROPERTIES LABELS "bench;long" TIMEOUT 1200
                                                      RUN_SERIAL TRUE)
endforeach()
set(throughput_test ${Python3_EXECUTABLE} -B ${CMAKE_CURRENT_SOURCE_DIR}/throughput_test.py
                    $<TARGET_FILE:isochron>)
add_test(NAME bench.throughput COMMAND ${throughput_test} Fit)
set_tests_properties(bench.throughput PROPERTIES LABELS bench TIMEOUT 300)
add_test(NAME simulated_throughput_bench.smoke COMMAND ${throughput_test} Simulated)
set_tests_properties(simulated_throughput_bench.smoke PROPERTIES LABELS "bench;long" TIMEOUT 600)
add_test(NAME throughput_bench.smoke COMMAND ${throughput_test} Real)
set_tests_properties(throughput_bench.smoke PROPERTIES LABELS "bench;long" TIMEOUT 600
                                                       RUN_SERIAL TRUE)
