find_package(Python3 REQUIRED COMPONENTS Interpreter)

add_isochron_test(
  cli_test
  SOURCES chart_test.cc parse_test.cc shard_chart_test.cc shell_test.cc truetime_view_test.cc
          import_plan_test.cc postgres_connection_test.cc
          finding_test.cc
  LINK cli cli_paper)

add_test(
  NAME command_line
  COMMAND ${Python3_EXECUTABLE} -B ${CMAKE_CURRENT_SOURCE_DIR}/command_line_test.py
          $<TARGET_FILE:isochron>)
set_tests_properties(command_line PROPERTIES TIMEOUT 600 ENVIRONMENT "${ISOCHRON_TEST_ENVIRONMENT}")

add_node_test(cli.launcher launcher_test.py $<TARGET_FILE:isochron_without_simulator>)
add_node_test(cli.shell_session shell_session_test.py)
add_node_test(cli.application application_test.py)
add_node_test(cli.config config_test.py)
add_node_test(cli.import import_test.py)
add_node_test(cli.tpcc tpcc_test.py)
add_node_test(cli.scale scale_test.py)
add_node_test(cli.first_uses first_uses_test.py)
add_node_test(cli.default_address default_address_test.py)
if(NOT ISOCHRON_SANITIZE)
  add_node_test(cli.package package_test.py)
  set_property(TEST cli.package APPEND PROPERTY LABELS long)
endif()
