add_node_test(sql.crossings crossings.py 1-42)
add_node_test(sql.crossings.together crossings.py 43-126 --together)
set_property(TEST sql.crossings.together APPEND PROPERTY LABELS long)
add_node_test(sql.crossings.trials crossings.py 1-9999 --sweep .)
set_property(TEST sql.crossings.trials APPEND PROPERTY LABELS long)
set_property(TEST sql.crossings.trials PROPERTY TIMEOUT 1800)
add_node_test(sql.crossings.generator generator_test.py)
set_property(
  TEST sql.crossings sql.crossings.together sql.crossings.trials sql.crossings.generator APPEND
  PROPERTY ENVIRONMENT_MODIFICATION
           PYTHONPATH=path_list_append:${CMAKE_SOURCE_DIR}/tests/applications)
