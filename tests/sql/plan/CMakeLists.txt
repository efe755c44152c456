file(GLOB scenarios CONFIGURE_DEPENDS ${CMAKE_CURRENT_SOURCE_DIR}/scenarios/*.txt)
list(TRANSFORM scenarios REPLACE ".*/([a-z0-9_]+)\\.txt" "\\1")
list(JOIN scenarios " " scenarios)

add_isochron_test(
  sql_plan_test
  SOURCES
    clients_test.cc
    planner_story.cc
    scenario_test.cc
  LINK sql_plan sql_assembly)
target_compile_definitions(
  sql_plan_test
  PRIVATE "ISOCHRON_SCENARIOS=\"${scenarios}\""
          "ISOCHRON_SCENARIO_FOLDER=\"${CMAKE_CURRENT_SOURCE_DIR}/scenarios\"")
target_compile_definitions(
  sql_plan_test PRIVATE "ISOCHRON_CLIENTS=\"${CMAKE_CURRENT_SOURCE_DIR}/../syntax/clients\"")
add_subdirectory(differential)
