file(GLOB scenarios CONFIGURE_DEPENDS ${CMAKE_CURRENT_SOURCE_DIR}/../scenarios/*.txt)
list(TRANSFORM scenarios REPLACE ".*/([a-z0-9_]+)\\.txt" "\\1")
list(JOIN scenarios " " scenarios)

add_isochron_test(
  paxos_kernel_test
  SOURCES
    acceptor_test.cc
    node.cc
    one_slot_test.cc
    ../../../labs/one_slot.cc
    parts_test.cc
    paxos_paper_test.cc
    scenario_test.cc
    spanner_paper_test.cc
    story.cc
    walk.cc
    walk_test.cc
    watchers.cc
  LINK paxos
  TIMEOUT 1800
  SLICES KernelWalk=1-50)
target_compile_definitions(
  paxos_kernel_test
  PRIVATE "ISOCHRON_SCENARIOS=\"${scenarios}\""
          "ISOCHRON_SCENARIO_FOLDER=\"${CMAKE_CURRENT_SOURCE_DIR}/../scenarios\"")
