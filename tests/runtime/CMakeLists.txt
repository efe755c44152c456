add_isochron_test(
  runtime_test
  SOURCES task_test.cc unsynced_logs_test.cc values_test.cc waiting_test.cc release_test.cc
          backoff_test.cc recycled_test.cc gate_test.cc shares_test.cc memory_gauge_test.cc
  LINK runtime)
add_subdirectory(real)
add_subdirectory(simulated)
