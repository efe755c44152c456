# add_floor(<folder> [EXCEPTIONS] [SOURCES ...] [PROTOS ...] [FLOORS ...] [PACKAGES ...])
#
# Builds a static library for one floor (layer): `runtime/real` becomes the target `runtime_real`.
# It links only the floors named in FLOORS, which must precede it in ISOCHRON_FLOORS. A cycle or an
# upward dependency fails the configuration, and tests/house_rules checks #include lines likewise.
# EXCEPTIONS is for the command line, because CLI11 throws.

include(Units)

set(ISOCHRON_FLOORS
    runtime runtime/real runtime/simulated truetime storage paxos txn cluster shardmaster
    sql/engine/types sql/engine/syntax sql/engine/catalog sql/engine/liveness sql/engine/history
    sql/engine/jobs sql/engine/rows sql/engine/print sql/engine/expression sql/engine/plan
    sql/engine/exec sql/engine/define sql/engine/migration sql/engine/roles sql/engine/views
    sql/engine/coordination sql/engine/frame sql/engine/commands sql/engine/system
    sql/engine/session sql/engine/wire
    sql/services/audit sql/services/check sql/services/changes sql/services/subscriptions
    sql/services/standby sql/services/backup sql/services/flashback sql/extensions sql/assembly
    server/http server workload/checker workload/keys workload/sql simulation/explorer
    simulation/playground simulation/protocol simulation/nodes cli/common cli/simulator cli
    cli/paper cli/scale cli/reference cli/application)

# Cold floors do little work for each statement and each row, so the preset `release` does not
# optimise them. The files that match ISOCHRON_HOT_SOURCES are optimised even within a cold
# floor. The test bench.hot_sources fails if a source in which a node spends its time is left out.
# A developer who often rebuilds other floors can list those too, with -DISOCHRON_COLD_FLOORS.
if(NOT DEFINED ISOCHRON_COLD_FLOORS)
  set(ISOCHRON_COLD_FLOORS
      cluster shardmaster sql/engine/liveness sql/engine/history sql/engine/jobs sql/engine/print
      sql/engine/define sql/engine/roles sql/engine/views sql/engine/coordination
      sql/engine/commands sql/engine/system sql/services/audit sql/services/check
      sql/services/changes sql/services/subscriptions sql/services/standby sql/services/backup
      sql/services/flashback sql/assembly server/http server workload/keys workload/sql
      simulation/playground simulation/protocol simulation/nodes cli)
endif()
# A pattern also matches in the subfolders of its folder.
set(ISOCHRON_HOT_SOURCES
    cli/import/*.cc
    sql/engine/commands/copy/*.cc
    sql/engine/commands/cursors/*.cc
    sql/engine/commands/interpreter/*.cc
    sql/engine/commands/commands.cc
    sql/engine/commands/transaction_control.cc
    cluster/loops/shard_map_copy.cc
    cluster/directory/group_record.cc
    cluster/directory/shard_table.cc
    cluster/time/cluster_source.cc
    cluster/time/utc_clock.cc
    server/real_node.cc
    shardmaster/gauge.cc
    shardmaster/master.cc
    shardmaster/kernel/splits/cut.cc
    shardmaster/kernel/splits/halves.cc
    # nextval() runs for each inserted row.
    sql/engine/coordination/sequences.cc
    sql/engine/system/sequences.cc
    # Each statement asks whether its cluster is a standby.
    sql/services/standby/session_mode.cc
    # Each step of an advisory lock handles its whole queue.
    sql/engine/coordination/advisory_*.cc
    # These handle each row of a backup, a restore, a check, a stream or a subscription.
    sql/services/backup/file_format.cc
    sql/services/backup/pieces.cc
    sql/services/backup/row_translator.cc
    sql/services/backup/worker.cc
    sql/services/check/index_check.cc
    sql/services/changes/change_reader.cc
    sql/services/changes/change_sorter.cc
    sql/services/changes/change_stream.cc
    sql/services/changes/json_output.cc
    sql/services/changes/pgoutput.cc
    sql/services/changes/standby_feed.cc
    sql/services/subscriptions/stream_reader.cc
    sql/services/subscriptions/apply/row_changes.cc
    sql/services/subscriptions/apply/table_applier.cc
    sql/services/standby/apply/key_writer.cc
    # The audit trail looks at each plan.
    sql/services/audit/auditing.cc
    # The simulator's watchers run at every event.
    simulation/*_watcher.cc
    simulation/*_watchers.cc
    simulation/lock_sights.cc
    simulation/server_sight.cc
    simulation/pending_work.cc
    simulation/replica_contents.cc)

# An entry that names nothing would silently leave code slow, or the build long.
set(ISOCHRON_HOT_FILES)
foreach(pattern ${ISOCHRON_HOT_SOURCES})
  file(GLOB_RECURSE found ${CMAKE_SOURCE_DIR}/${pattern})
  if(NOT found AND NOT ISOCHRON_CORE)  # A copy of the core may lack the other folders.
    message(FATAL_ERROR "ISOCHRON_HOT_SOURCES has ${pattern}, which matches no file")
  endif()
  list(APPEND ISOCHRON_HOT_FILES ${found})
endforeach()
foreach(folder ${ISOCHRON_COLD_FLOORS})
  if(NOT folder IN_LIST ISOCHRON_FLOORS)
    message(FATAL_ERROR "ISOCHRON_COLD_FLOORS has ${folder}, which is not a floor")
  endif()
endforeach()

# gather_sources(<out> <target> <source> ...)
#
# Groups a target's sources into unity files, because parsing their shared headers dominates the
# compile time. Two sources in a group cannot define the same name in their anonymous namespaces.
# Unlike CMake's UNITY_BUILD, this uses relative paths, so that clones share ccache entries.
# The files are numbered from ISOCHRON_FIRST_UNIT, if the caller sets that.
function(gather_sources out target)
  if(ISOCHRON_GATHERED LESS_EQUAL 1)
    set(${out} ${ARGN} PARENT_SCOPE)
    return()
  endif()
  file(RELATIVE_PATH folder ${CMAKE_SOURCE_DIR} ${CMAKE_CURRENT_SOURCE_DIR})
  set(sources ${ARGN})
  set(gathered)
  while(sources)
    list(LENGTH gathered number)
    math(EXPR number "${ISOCHRON_FIRST_UNIT} + ${number}")
    # A small remainder joins the last group instead of parsing the headers once more.
    list(LENGTH sources size)
    math(EXPR size_max "${ISOCHRON_GATHERED} + (${ISOCHRON_GATHERED} - 3) / 4")
    if(size GREATER size_max)
      set(size ${ISOCHRON_GATHERED})
    endif()
    list(SUBLIST sources 0 ${size} together)
    list(REMOVE_ITEM sources ${together})
    list(TRANSFORM together REPLACE "(.+)" "#include \"${folder}/\\1\"\n")
    string(CONCAT text ${together})
    set(file ${CMAKE_CURRENT_BINARY_DIR}/${target}_${number}.cc)
    file(CONFIGURE OUTPUT ${file} CONTENT "${text}" @ONLY)
    list(APPEND gathered ${file})
  endwhile()
  set(${out} ${gathered} PARENT_SCOPE)
endfunction()

# Gathers a floor's sources into units (cmake/Units.cmake), and picks their precompiled headers.
function(gather_floor out target optimised precompiled)
  divide_into_units(parts ${optimised} ${ARGN})
  set(units)
  foreach(part ${parts})
    list(LENGTH units ISOCHRON_FIRST_UNIT)
    gather_sources(gathered ${target} ${${part}})
    list(APPEND units ${gathered})
  endforeach()
  if(precompiled AND ISOCHRON_GATHERED GREATER 1)
    precompile_frame_where_read(${precompiled} ${units})
  endif()
  set(${out} ${units} PARENT_SCOPE)
endfunction()

# Moves the ISOCHRON_HOT_SOURCES out of the list <sources>, into optimised unity files.
function(take_hot_sources out sources target precompiled)
  set(hot)
  foreach(source ${${sources}})
    if(${CMAKE_CURRENT_SOURCE_DIR}/${source} IN_LIST ISOCHRON_HOT_FILES)
      list(APPEND hot ${source})
      list(REMOVE_ITEM ${sources} ${source})
    endif()
  endforeach()
  gather_floor(gathered ${target}_hot TRUE "${precompiled}" ${hot})
  foreach(unit ${gathered})
    set_property(SOURCE ${unit} APPEND PROPERTY COMPILE_OPTIONS -O2 -g1 ${ISOCHRON_HOT_OPTIONS})
    # The floor's precompiled header fits only unoptimised code.
    get_property(has_own SOURCE ${unit} PROPERTY SKIP_PRECOMPILE_HEADERS)
    if(NOT has_own)
      use_precompiled(${unit} "${precompiled}")
    endif()
  endforeach()
  set(${out} ${gathered} PARENT_SCOPE)
  set(${sources} ${${sources}} PARENT_SCOPE)
endfunction()

# The names of targets leave out the part of SQL: `sql/engine/plan` becomes `sql_plan`.
function(target_of_floor out folder)
  string(REGEX REPLACE "^sql/(engine|services)/" "sql/" folder ${folder})
  string(REPLACE "/" "_" target ${folder})
  set(${out} ${target} PARENT_SCOPE)
endfunction()

function(add_floor folder)
  cmake_parse_arguments(FLOOR "EXCEPTIONS" "" "SOURCES;PROTOS;FLOORS;PACKAGES" ${ARGN})
  if(FLOOR_UNPARSED_ARGUMENTS)
    message(FATAL_ERROR "add_floor(${folder}): unknown arguments ${FLOOR_UNPARSED_ARGUMENTS}")
  endif()
  list(FIND ISOCHRON_FLOORS ${folder} height)
  if(height EQUAL -1)
    message(FATAL_ERROR "add_floor(${folder}): not a floor of the house (see ISOCHRON_FLOORS)")
  endif()
  target_of_floor(target ${folder})
  set(hot_sources)
  set(precompiled isochron_precompiled)
  if(FLOOR_EXCEPTIONS)
    set(precompiled "")
  endif()
  set(optimised TRUE)
  if(folder IN_LIST ISOCHRON_COLD_FLOORS AND ISOCHRON_COLD_OPTIONS)
    take_hot_sources(hot_sources FLOOR_SOURCES ${target} "${precompiled}")
    list(TRANSFORM precompiled REPLACE ".+" ${ISOCHRON_COLD_PRECOMPILED})
    set(optimised FALSE)
  elseif(NOT "${CMAKE_CXX_FLAGS_DEBUG}" MATCHES "-O[1-3]" AND CMAKE_BUILD_TYPE STREQUAL "Debug")
    set(optimised FALSE)
  endif()
  gather_floor(sources ${target} ${optimised} "${precompiled}" ${FLOOR_SOURCES})
  add_library(${target} STATIC ${sources} ${hot_sources})
  target_link_libraries(${target} PUBLIC isochron_compile PRIVATE isochron_warnings)
  target_link_libraries(${target} PUBLIC ${FLOOR_PACKAGES})
  if(folder MATCHES "^simulation/")
    set_property(TARGET ${target} PROPERTY ISOCHRON_UNFUZZED ON)
  endif()
  if(FLOOR_EXCEPTIONS)
    use_exceptions(${target})
  elseif(folder IN_LIST ISOCHRON_COLD_FLOORS)
    make_cold(${target})
  else()
    target_compile_options(${target} PRIVATE ${ISOCHRON_HOT_OPTIONS})
    target_precompile_headers(${target} REUSE_FROM isochron_precompiled)
    set_property(GLOBAL APPEND PROPERTY ISOCHRON_HOT_LIBRARIES ${target})
  endif()
  foreach(below ${FLOOR_FLOORS})
    list(FIND ISOCHRON_FLOORS ${below} below_height)
    if(below_height EQUAL -1 OR below_height GREATER_EQUAL height)
      message(FATAL_ERROR "add_floor(${folder}): ${below} is not a floor below it")
    endif()
    target_of_floor(below_target ${below})
    target_link_libraries(${target} PUBLIC ${below_target})
  endforeach()
  if(FLOOR_PROTOS)
    add_proto_library(${target}_proto ${FLOOR_PROTOS})
    target_link_libraries(${target} PUBLIC ${target}_proto)
  endif()
endfunction()

function(make_cold target)
  target_compile_options(${target} PRIVATE ${ISOCHRON_COLD_OPTIONS})
  target_precompile_headers(${target} REUSE_FROM ${ISOCHRON_COLD_PRECOMPILED})
endfunction()

# Only command lines use exceptions, and they are cold.
function(use_exceptions target)
  set_target_properties(${target} PROPERTIES ISOCHRON_EXCEPTIONS ON)
  target_compile_options(${target} PRIVATE ${ISOCHRON_COLD_OPTIONS})
  target_precompile_headers(${target} REUSE_FROM isochron_cli_precompiled)
endfunction()

# Sets <out> to those of our targets that <target> links, directly or not.
function(linked_targets out target)
  set(found)
  set(waiting ${target})
  while(waiting)
    list(POP_BACK waiting next)
    if(NOT next MATCHES "::" AND TARGET ${next} AND NOT next IN_LIST found)
      list(APPEND found ${next})
      get_property(linked TARGET ${next} PROPERTY LINK_LIBRARIES)
      get_property(passed_on TARGET ${next} PROPERTY INTERFACE_LINK_LIBRARIES)
      list(TRANSFORM passed_on REPLACE "^.<LINK_ONLY:(.*)>$" "\\1")
      list(APPEND waiting ${linked} ${passed_on})
    endif()
  endwhile()
  set(${out} ${found} PARENT_SCOPE)
endfunction()

# The linker keeps the first copy of an inline function or template that it meets. This puts a
# program's optimised floors first, so that they never call the copy of a cold floor or of a test.
function(link_hot_floors_first target)
  linked_targets(linked ${target})
  get_property(libraries GLOBAL PROPERTY ISOCHRON_HOT_LIBRARIES)
  set(hot)
  foreach(library ${libraries})
    if(library IN_LIST linked)
      list(APPEND hot $<TARGET_FILE:${library}>)
    endif()
  endforeach()
  if(ISOCHRON_COLD_OPTIONS)
    target_link_options(${target} PRIVATE -Wl,--whole-archive ${hot} -Wl,--no-whole-archive)
  endif()
endfunction()

# Compiles generated protobuf code into its own library. Include it as "folder/name.pb.h".
function(add_proto_library target)
  set(generated ${CMAKE_BINARY_DIR}/generated)
  set(outputs)
  foreach(proto ${ARGN})
    file(RELATIVE_PATH relative ${CMAKE_SOURCE_DIR} ${CMAKE_CURRENT_SOURCE_DIR}/${proto})
    string(REGEX REPLACE "\\.proto$" "" stem ${relative})
    add_custom_command(
      OUTPUT ${generated}/${stem}.pb.cc ${generated}/${stem}.pb.h
      COMMAND ${CMAKE_COMMAND} -E make_directory ${generated}
      COMMAND protobuf::protoc --proto_path=${CMAKE_SOURCE_DIR} --cpp_out=${generated} ${relative}
      WORKING_DIRECTORY ${CMAKE_SOURCE_DIR}
      DEPENDS ${CMAKE_SOURCE_DIR}/${relative}
      COMMENT "Generating ${stem}.pb.h")
    list(APPEND outputs ${generated}/${stem}.pb.cc ${generated}/${stem}.pb.h)
  endforeach()
  add_custom_target(${target}_sources DEPENDS ${outputs})
  add_dependencies(generated_messages ${target}_sources)
  add_library(${target} STATIC ${outputs})
  add_dependencies(${target} ${target}_sources)
  target_link_libraries(${target} PUBLIC isochron_compile protobuf::libprotobuf)
  file(RELATIVE_PATH folder ${CMAKE_SOURCE_DIR} ${CMAKE_CURRENT_SOURCE_DIR})
  if(folder IN_LIST ISOCHRON_COLD_FLOORS)
    make_cold(${target})
  else()
    target_precompile_headers(${target} REUSE_FROM isochron_precompiled)
    if(folder IN_LIST ISOCHRON_FLOORS)
      set_property(GLOBAL APPEND PROPERTY ISOCHRON_HOT_LIBRARIES ${target})
    endif()
  endif()
endfunction()

# Sanitizer options for tests. The suppression files cover uninstrumented libraries, and give a
# reason for each entry.
find_program(ISOCHRON_SYMBOLIZER llvm-symbolizer-19 REQUIRED)
set(symbolizer external_symbolizer_path=${ISOCHRON_SYMBOLIZER})
set(tsan_suppressions suppressions=${CMAKE_SOURCE_DIR}/tests/tsan.supp)
set(ISOCHRON_TEST_ENVIRONMENT
    "ASAN_OPTIONS=detect_stack_use_after_return=1:strict_init_order=1:${symbolizer}"
    "LSAN_OPTIONS=suppressions=${CMAKE_SOURCE_DIR}/tests/lsan.supp:print_suppressions=0"
    "TSAN_OPTIONS=${tsan_suppressions}:second_deadlock_stack=1:${symbolizer}"
    "UBSAN_OPTIONS=print_stacktrace=1:${symbolizer}")

# Limits one suite of a test program to some seeds, and adds a long test that runs them all.
function(slice_walks name slice properties labels)
  string(REGEX MATCH "(.+)=(.+)" _ ${slice})
  set(suite ${CMAKE_MATCH_1})
  file(APPEND ${properties}
       "set(walks \${${name}_TESTS})\n"
       "list(FILTER walks INCLUDE REGEX [[^${name}\\.${suite}\\.]])\n"
       "set_tests_properties(\${walks} PROPERTIES ENVIRONMENT\n"
       "  ISOCHRON_WALK_SEEDS=${CMAKE_MATCH_2})\n")
  add_test(NAME ${name}.${suite}.long COMMAND ${name} --gtest_filter=${suite}.*)
  set_tests_properties(${name}.${suite}.long PROPERTIES LABELS "${labels};long" TIMEOUT 1200)
endfunction()

# add_isochron_test(<name> SOURCES ... LINK ... [LABELS ...] [TIMEOUT seconds] [SERIAL]
#                   [LONG regex] [SLICES suite=seeds ...])
#
# Builds a GoogleTest binary and registers each of its tests with CTest. A test's labels are LABELS
# and its folder under tests/. The label `threads` marks tests that run real threads. SERIAL is for
# tests that measure time or keep the cores busy: CTest runs them alone. Tests whose names match
# LONG get the label `long`. A suite of random walks in SLICES runs only the given seeds,
# such as 1-10, and all its seeds in a long test.
function(add_isochron_test name)
  cmake_parse_arguments(TEST "SERIAL" "TIMEOUT;LONG" "SOURCES;LINK;LABELS;SLICES" ${ARGN})
  if(TEST_UNPARSED_ARGUMENTS)
    message(FATAL_ERROR "add_isochron_test(${name}): unknown arguments ${TEST_UNPARSED_ARGUMENTS}")
  endif()
  if(NOT TEST_TIMEOUT)
    set(TEST_TIMEOUT 600)
  endif()
  gather_sources(sources ${name} ${TEST_SOURCES})
  add_executable(${name} ${sources})
  target_link_libraries(${name} PRIVATE isochron_compile isochron_warnings ${TEST_LINK} GTest::gmock
                                        GTest::gtest_main)
  target_precompile_headers(${name} REUSE_FROM isochron_test_precompiled)
  target_compile_options(${name} PRIVATE ${ISOCHRON_TEST_OPTIONS})
  set_property(TARGET ${name} PROPERTY ISOCHRON_UNFUZZED ON)
  link_hot_floors_first(${name})
  file(RELATIVE_PATH folder ${CMAKE_SOURCE_DIR}/tests ${CMAKE_CURRENT_SOURCE_DIR})
  if("threads" IN_LIST TEST_LABELS)
    add_dependencies(all_threads ${name})
    if(NOT folder STREQUAL "storage")
      add_dependencies(threads ${name})
    endif()
  endif()
  list(PREPEND TEST_LABELS ${folder})
  include(GoogleTest)
  # Keep parameter values out of test names, because a printed value may contain an address.
  gtest_discover_tests(${name} TEST_PREFIX ${name}. NO_PRETTY_VALUES DISCOVERY_TIMEOUT 60)
  # gtest_discover_tests splits list-valued properties, so a file that CTest includes sets them.
  set(properties ${CMAKE_CURRENT_BINARY_DIR}/${name}_properties.cmake)
  file(WRITE ${properties}
       "set_tests_properties(\${${name}_TESTS} PROPERTIES\n"
       "  TIMEOUT ${TEST_TIMEOUT} LABELS [[${TEST_LABELS}]] RUN_SERIAL ${TEST_SERIAL}\n"
       "  ENVIRONMENT [[${ISOCHRON_TEST_ENVIRONMENT}]])\n")
  # A sanitizer build runs few seeds anyway (tests/trials.h).
  if(NOT ISOCHRON_SANITIZE)
    foreach(slice ${TEST_SLICES})
      slice_walks(${name} ${slice} ${properties} "${TEST_LABELS}")
    endforeach()
  endif()
  if(TEST_LONG)
    file(APPEND ${properties}
         "list(FILTER ${name}_TESTS INCLUDE REGEX [=[${TEST_LONG}]=])\n"
         "set_tests_properties(\${${name}_TESTS} PROPERTIES LABELS [[${TEST_LABELS};long]])\n")
  endif()
  set_property(DIRECTORY APPEND PROPERTY TEST_INCLUDE_FILES ${properties})
endfunction()

# add_isochron_benchmark(<name> [LIBRARY] SOURCES ... LINK ...)
#
# Builds an executable for scripts/bench or, with LIBRARY, a library for `isochron bench`.
function(add_isochron_benchmark name)
  cmake_parse_arguments(BENCHMARK "LIBRARY" "" "SOURCES;LINK" ${ARGN})
  gather_sources(sources ${name} ${BENCHMARK_SOURCES})
  if(BENCHMARK_LIBRARY)
    add_library(${name} STATIC ${sources})
  else()
    add_executable(${name} ${sources})
  endif()
  target_link_libraries(
    ${name}
    PRIVATE isochron_compile isochron_warnings bench_report ${BENCHMARK_LINK})
  make_cold(${name})
endfunction()

# add_isochron_fuzzer(<name> LINK ... [MUTATIONS count])
#
# Builds a libFuzzer target from <name>.cc, in the preset `fuzz`. <name> must end in _fuzz for
# scripts/fuzz to find it. tests/fuzz/corpus/<name> may hold seed inputs. With MUTATIONS, the other
# presets have a test that runs it on that many mutations of tests/fuzz/examples/<name>.txt.
function(add_isochron_fuzzer name)
  cmake_parse_arguments(FUZZER "" "MUTATIONS" "LINK" ${ARGN})
  if(NOT ISOCHRON_FUZZ AND NOT FUZZER_MUTATIONS)
    return()
  endif()
  add_executable(${name} ${name}.cc)
  target_link_libraries(${name} PRIVATE isochron_compile isochron_warnings ${FUZZER_LINK})
  make_cold(${name})
  link_hot_floors_first(${name})
  if(ISOCHRON_FUZZ)
    target_link_options(${name} PRIVATE -fsanitize=fuzzer)
    add_dependencies(fuzzers ${name})
    return()
  endif()
  target_link_libraries(${name} PRIVATE fuzz_mutate_main runtime)
  add_test(NAME mutations.${name}
           COMMAND ${name} ${CMAKE_CURRENT_SOURCE_DIR}/examples/${name}.txt 1 ${FUZZER_MUTATIONS})
  set_tests_properties(mutations.${name} PROPERTIES LABELS mutations TIMEOUT 600
                                                    ENVIRONMENT "${ISOCHRON_TEST_ENVIRONMENT}")
endfunction()
