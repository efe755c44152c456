add_executable(
  statement_shell statement_shell.cc ../../exec/memory_rows.cc ../../exec/statement_runner.cc)
target_link_libraries(
  statement_shell
  PRIVATE isochron_compile isochron_warnings sql_exec sql_plan sql_syntax)
set(differential ${Python3_EXECUTABLE} -B ${CMAKE_CURRENT_SOURCE_DIR}/differential_test.py
                 $<TARGET_FILE:statement_shell>)
add_test(NAME sql_plan_differential COMMAND ${differential} 1-5 300)
add_test(NAME sql_plan_differential.long COMMAND ${differential} 6-20 300)
set_tests_properties(
  sql_plan_differential sql_plan_differential.long
  PROPERTIES LABELS sql/plan TIMEOUT 600 SKIP_RETURN_CODE 77)
set_property(TEST sql_plan_differential.long APPEND PROPERTY LABELS long)
add_node_test(sql.same_as_postgresql whole_node_test.py postgresql 1-6 300)
add_node_test(sql.partition whole_node_test.py partition 101-106 150)
add_node_test(sql.rows_read rows_read_test.py)
add_node_test(sql.spellings spellings_test.py 100)
add_node_test(sql.first_windows first_windows_test.py 400)
add_node_test(sql.file_joins file_joins_test.py)
