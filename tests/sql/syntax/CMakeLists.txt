add_isochron_test(
  sql_syntax_test
  SOURCES
    clients_test.cc
    errors_test.cc
    expression_test.cc
    fingerprint_test.cc
    text_template_test.cc
    print.cc
    query_test.cc
    statement_test.cc
    stored_tree_test.cc
  LINK sql_syntax)
target_compile_definitions(
  sql_syntax_test PRIVATE "ISOCHRON_CLIENTS=\"${CMAKE_CURRENT_SOURCE_DIR}/clients\""
                          "ISOCHRON_TREES=\"${CMAKE_CURRENT_SOURCE_DIR}/stored_trees.txt\"")
