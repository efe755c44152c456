add_isochron_test(
  sql_expression_test
  SOURCES
    aggregates_test.cc
    batch_expressions_test.cc
    catalog_functions_test.cc
    column_drawer.cc
    column_values_test.cc
    evaluator_test.cc
    fold_test.cc
    format_answers_test.cc
    group_states_test.cc
    number_answers_test.cc
    resolver_test.cc
    sql_reader.cc
    text_answers_test.cc
    time_answers_test.cc
    corner_answers_test.cc
    limits_test.cc
  LINK sql_expression sql_views)

add_test(NAME sql_functions_differential
         COMMAND ${Python3_EXECUTABLE} -B ${CMAKE_CURRENT_SOURCE_DIR}/differential/functions_test.py
                 $<TARGET_FILE:statement_shell> 1 2000)
set_tests_properties(sql_functions_differential PROPERTIES LABELS sql/expression TIMEOUT 600
                                                           SKIP_RETURN_CODE 77)

add_node_test(sql.values_as_in_postgresql differential/values_test.py 1 400)
