add_isochron_test(
  runtime_real_test
  SOURCES calls_test.cc certificates.cc client_listener_test.cc host_files_test.cc loop_test.cc
          messages_test.cc peer_listener_test.cc shared_lane_test.cc tls_test.cc world_test.cc
          session_loop_test.cc container_limits_test.cc output_queue_test.cc bucket_test.cc
  LINK runtime_real
  LABELS threads
  TIMEOUT 120)
