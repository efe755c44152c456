# Tests mirror the folders of the product. The release build also runs parts of other builds.
find_package(Python3 REQUIRED COMPONENTS Interpreter)
if(NOT ISOCHRON_SANITIZE AND NOT ISOCHRON_CORE)
  add_subdirectory(house_rules)
endif()
if(NOT ISOCHRON_SANITIZE AND NOT ISOCHRON_CORE AND CMAKE_BUILD_TYPE STREQUAL "Release")
  # scripts/test makes these builds beforehand. The thread sanitizer runs the threaded tests, and
  # the address sanitizer runs the simulation. --preset asan and --preset tsan run whole suites.
  set(threads ${CMAKE_CTEST_COMMAND} --test-dir ${CMAKE_SOURCE_DIR}/build/tsan --output-on-failure
              --no-tests=error --label-regex ^threads$)
  add_test(NAME sanitizer.threads COMMAND ${threads} --label-exclude "^(storage|cluster)$")
  add_test(NAME sanitizer.threads.cluster COMMAND ${threads} --label-regex ^cluster$)
  add_test(NAME sanitizer.threads.storage COMMAND ${threads} --label-regex ^storage$)
  set_tests_properties(sanitizer.threads PROPERTIES LABELS sanitizer TIMEOUT 1200)
  set_tests_properties(sanitizer.threads.storage sanitizer.threads.cluster
                       PROPERTIES LABELS "sanitizer;long" TIMEOUT 1200)
  # A minute of each fuzzer; scripts/fuzz runs them for longer.
  file(GLOB fuzzers CONFIGURE_DEPENDS ${CMAKE_CURRENT_SOURCE_DIR}/fuzz/*_fuzz.cc)
  foreach(fuzzer ${fuzzers})
    cmake_path(GET fuzzer STEM fuzzer)
    add_test(NAME fuzz.${fuzzer} COMMAND ${CMAKE_SOURCE_DIR}/scripts/fuzz --seconds 60 ${fuzzer})
    set_tests_properties(fuzz.${fuzzer} PROPERTIES LABELS "fuzz;long" TIMEOUT 1200)
  endforeach()
  if(TARGET isochron)
    foreach(part RANGE 1 4)
      add_test(
        NAME sanitizer.same_in_every_build.${part}
        COMMAND ${Python3_EXECUTABLE} -B ${CMAKE_CURRENT_SOURCE_DIR}/same_in_every_build.py
                $<TARGET_FILE:isochron> ${CMAKE_SOURCE_DIR}/build/fuzz/cli/isochron ${part}/4
                runtime,truetime,truetime-liar:1-100 storage,paxos,paxos-reconfig,paxos-liar:1-12
                bank,append,register,write-skew,long-fork,phantom,external,rebalance,txn-liar:1-3
                paxos-witness,witnesses:1-3)
      set_tests_properties(
        sanitizer.same_in_every_build.${part}
        PROPERTIES LABELS "sanitizer;long" TIMEOUT 2400 ENVIRONMENT "${ISOCHRON_TEST_ENVIRONMENT}")
    endforeach()
    # Instrumented frames are large, so the deepest calls of routines need a larger stack.
    add_test(NAME sanitizer.sql
             COMMAND prlimit --stack=67108864:
                     ${CMAKE_CTEST_COMMAND} --test-dir ${CMAKE_SOURCE_DIR}/build/fuzz
                     --output-on-failure --no-tests=error --parallel 2 --label-exclude ^long$
                     --tests-regex "^sql_(session|wire)_test")
    set_tests_properties(sanitizer.sql PROPERTIES LABELS "sanitizer;long" TIMEOUT 3600
                                                  RUN_SERIAL TRUE)
    # A few of the bugs; scripts/planted without arguments plants them all. A slice records its
    # catches, so the next one takes other bugs.
    add_test(NAME planted.slice.1 COMMAND ${CMAKE_SOURCE_DIR}/scripts/planted --oldest 4)
    add_test(NAME planted.slice.2 COMMAND ${CMAKE_SOURCE_DIR}/scripts/planted --oldest 4)
    foreach(part RANGE 1 3)
      add_test(NAME planted.explorer.${part}
               COMMAND ${CMAKE_SOURCE_DIR}/scripts/planted --explorer ${part}/3)
    endforeach()
    set_tests_properties(
      planted.slice.1 planted.slice.2 planted.explorer.1 planted.explorer.2 planted.explorer.3
      PROPERTIES LABELS "planted;long" TIMEOUT 3600 RUN_SERIAL TRUE)
  endif()
endif()

# The tests with the label `threads`: those that sanitizer.threads runs, and those of --long too.
add_custom_target(threads)
add_custom_target(all_threads)

# add_node_test(<name> <script> [ARGUMENT ...]): a Python script that starts nodes as processes.
# Its first argument is the executable, and it can import the modules of tests/cluster.
function(add_node_test name script)
  file(RELATIVE_PATH folder ${CMAKE_SOURCE_DIR}/tests ${CMAKE_CURRENT_SOURCE_DIR})
  # Only Debian's Python finds Debian's psycopg2.
  add_test(NAME ${name} COMMAND /usr/bin/python3 -B ${CMAKE_CURRENT_SOURCE_DIR}/${script}
                                $<TARGET_FILE:isochron> ${ARGN})
  set_tests_properties(
    ${name} PROPERTIES LABELS ${folder} TIMEOUT 600 SKIP_RETURN_CODE 77 ENVIRONMENT
                       "${ISOCHRON_TEST_ENVIRONMENT};PYTHONPATH=${CMAKE_SOURCE_DIR}/tests/cluster")
endfunction()

# The tests of the core.
add_subdirectory(runtime)
add_subdirectory(server/http)
add_subdirectory(truetime)
add_subdirectory(storage)
add_subdirectory(paxos)
add_subdirectory(txn)
add_subdirectory(shardmaster)
add_subdirectory(workload/checker)
add_subdirectory(workload/keys)
add_subdirectory(simulation)
add_subdirectory(cli/simulator)
if(ISOCHRON_CORE)
  return()
endif()

add_subdirectory(applications)
add_subdirectory(bench)
add_subdirectory(cli)
add_subdirectory(cluster)
add_subdirectory(demo)
add_subdirectory(fuzz)
add_subdirectory(models)
add_subdirectory(releases)
add_subdirectory(server)
add_subdirectory(sql)
add_subdirectory(systems)
add_subdirectory(workload/sql)
