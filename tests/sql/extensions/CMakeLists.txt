add_isochron_test(
  sql_extensions_test
  SOURCES registered_test.cc spatial_extent_test.cc vector_index_test.cc
  LINK sql_extensions sql_assembly)

add_node_test(sql.extensions extensions_test.py)
add_node_test(sql.contrib contrib_test.py)
set_property(
  TEST sql.extensions sql.contrib APPEND
  PROPERTY ENVIRONMENT_MODIFICATION
           PYTHONPATH=path_list_append:${CMAKE_SOURCE_DIR}/tests/applications
           PYTHONPATH=path_list_append:${CMAKE_SOURCE_DIR}/tests/sql/logic)
