add_node_test(sql.crossings crossings.py 1-42)
add_node_test(sql.crossings.generator generator_test.py)
set_property(
  TEST sql.crossings sql.crossings.generator APPEND
  PROPERTY ENVIRONMENT_MODIFICATION
           PYTHONPATH=path_list_append:${CMAKE_SOURCE_DIR}/tests/applications)
