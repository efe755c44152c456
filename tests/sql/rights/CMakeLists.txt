add_node_test(sql.rights.matrix matrix_test.py)
add_node_test(sql.rights.marked_values marked_values_test.py)
add_node_test(sql.rights.namesakes namesakes_test.py)
add_node_test(sql.rights.recipes recipes_test.py)

set(matrix_tests sql.rights.matrix)
foreach(part RANGE 1 11)
  add_node_test(sql.rights.whole_matrix.${part} matrix_test.py --whole ${part}/11)
  set_property(TEST sql.rights.whole_matrix.${part} APPEND PROPERTY LABELS long)
  set_property(TEST sql.rights.whole_matrix.${part} PROPERTY TIMEOUT 1800)
  list(APPEND matrix_tests sql.rights.whole_matrix.${part})
endforeach()
set_property(
  TEST ${matrix_tests} APPEND
  PROPERTY ENVIRONMENT_MODIFICATION
           PYTHONPATH=path_list_append:${CMAKE_SOURCE_DIR}/tests/applications
           PYTHONPATH=path_list_append:${CMAKE_SOURCE_DIR}/tests/sql/crossings)
