file(GLOB scenarios CONFIGURE_DEPENDS ${CMAKE_CURRENT_SOURCE_DIR}/scenarios/*.txt)
list(TRANSFORM scenarios REPLACE ".*/([a-z0-9_]+)\\.txt" "\\1")
list(JOIN scenarios " " scenarios)

add_isochron_test(
  sql_wire_test
  SOURCES
    ../../txn/transaction_cluster.cc
    ../exec/work_meter.cc
    access_rules_test.cc
    allocations_test.cc
    client_messages_test.cc
    message_buffer_test.cc
    message_text.cc
    scenario_test.cc
    startup_test.cc
    wire_story.cc
  LINK sql_wire sql_assembly runtime_simulated)
target_compile_definitions(
  sql_wire_test
  PRIVATE "ISOCHRON_SCENARIOS=\"${scenarios}\""
          "ISOCHRON_SCENARIO_FOLDER=\"${CMAKE_CURRENT_SOURCE_DIR}/scenarios\"")
