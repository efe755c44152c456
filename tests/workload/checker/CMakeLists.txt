add_isochron_test(
  checker_test
  SOURCES
    format_test.cc
    generated_history.cc
    generated_history_test.cc
    known_histories_test.cc
    levels_test.cc
    recorder_test.cc
  LINK workload_checker)
target_compile_definitions(
  checker_test
  PRIVATE HISTORIES="${CMAKE_SOURCE_DIR}/tests/workload/histories")
