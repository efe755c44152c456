file(GLOB scenarios CONFIGURE_DEPENDS ${CMAKE_CURRENT_SOURCE_DIR}/../scenarios/*.txt)
list(TRANSFORM scenarios REPLACE ".*/([a-z0-9_]+)\\.txt" "\\1")
list(JOIN scenarios " " scenarios)

add_isochron_test(
  txn_kernel_test
  SOURCES
    cache_tree_test.cc
    lock_model.cc
    lock_story.cc
    lock_walk.cc
    lock_watchers.cc
    outcomes_test.cc
    prepared_table_test.cc
    prepared_walk_test.cc
    row_cache_test.cc
    scenario_test.cc
    spanner_paper_test.cc
    values_test.cc
    walk_test.cc
    read_set_test.cc
  LINK txn absl::flat_hash_set
  TIMEOUT 1800
  SLICES LockWalk=1-100)
target_compile_definitions(
  txn_kernel_test
  PRIVATE "ISOCHRON_SCENARIOS=\"${scenarios}\""
          "ISOCHRON_SCENARIO_FOLDER=\"${CMAKE_CURRENT_SOURCE_DIR}/../scenarios\"")
