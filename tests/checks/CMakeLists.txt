# The deep checks that need a build with a sanitizer, and the tests of scripts/check. See README.md.
# They belong to the preset `release`, whose long tests the ledger lists.
if(NOT CMAKE_BINARY_DIR STREQUAL "${CMAKE_SOURCE_DIR}/build/release")
  return()
endif()
set(python ${Python3_EXECUTABLE} -B)
set(here ${CMAKE_CURRENT_SOURCE_DIR})
set(builds ${CMAKE_SOURCE_DIR}/build)

add_test(NAME checks.ledger COMMAND ${python} ${here}/ledger_test.py ${CMAKE_BINARY_DIR})
add_test(NAME checks.scripts COMMAND ${python} ${here}/check_scripts_test.py)
add_test(NAME checks.schedule COMMAND ${python} ${here}/schedule_test.py)
set_tests_properties(checks.ledger checks.scripts checks.schedule
                     PROPERTIES LABELS checks TIMEOUT 600)

# add_instrumented(<name> <command> ...): check_kinds.py names the build that the command needs.
function(add_instrumented name)
  add_test(NAME ${name} COMMAND ${ARGN})
  set_tests_properties(${name} PROPERTIES LABELS "instrumented;long" TIMEOUT 3600
                                          ENVIRONMENT "${ISOCHRON_TEST_ENVIRONMENT}")
endfunction()

set(ctest ${CMAKE_CTEST_COMMAND} --output-on-failure --no-tests=error --test-dir)
foreach(folder cluster storage)
  add_instrumented(sanitizer.threads.${folder} ${ctest} ${builds}/tsan --label-regex ^threads$
                   --label-regex ^${folder}$)
endforeach()

file(GLOB fuzzers CONFIGURE_DEPENDS ${CMAKE_SOURCE_DIR}/tests/fuzz/*_fuzz.cc)
foreach(fuzzer ${fuzzers})
  cmake_path(GET fuzzer STEM fuzzer)
  add_instrumented(fuzz.${fuzzer} ${CMAKE_SOURCE_DIR}/scripts/fuzz --seconds 60 ${fuzzer})
endforeach()

# The fuzzers' build has the address sanitizer too, so it serves all that follows. Instrumented
# frames are large, so the deepest calls of routines need a larger stack.
set(address prlimit --stack=67108864: ${ctest} ${builds}/fuzz --label-exclude ^long$ --tests-regex)
add_instrumented(sanitizer.address.node ${address} ^cluster.load_fold_scan$)
foreach(program runtime_test truetime_test storage_log_test paxos_test paxos_kernel_test
                txn_kernel_test sql_types_test sql_rows_test sql_expression_test sql_wire_test)
  add_instrumented(sanitizer.address.${program} ${address} ^${program}[.])
endforeach()

# add_in_parts(<program> <parts>): each part takes every so many of the program's tests.
function(add_in_parts program parts)
  foreach(part RANGE 1 ${parts})
    add_instrumented(sanitizer.address.${program}.${part} ${address} ^${program}[.]
                     --tests-information ${part},,${parts})
  endforeach()
endfunction()
add_in_parts(storage_test 2)
add_in_parts(txn_test 2)
add_in_parts(sql_exec_test 4)
add_in_parts(sql_session_test 8)

foreach(part RANGE 1 12)
  add_instrumented(
    sanitizer.same_in_every_build.${part} ${python} ${CMAKE_SOURCE_DIR}/tests/same_in_every_build.py
    $<TARGET_FILE:isochron> ${builds}/fuzz/simulation/isochron ${part}/12 others:2
    runtime,truetime,truetime-liar:100 storage,paxos,paxos-reconfig,paxos-liar:12
    bank,append,register,write-skew,long-fork,phantom,external,rebalance,txn-liar:3
    paxos-witness,witnesses:3)
endforeach()
