add_floor(
  runtime/real
  SOURCES byte_budget.cc client_call.cc client_listener.cc compaction_threads.cc credentials.cc
          grpc_log.cc grpc_server.cc helper_threads.cc host_clocks.cc host_files.cc
          listen_address.cc local_datagrams.cc loop.cc message_handlers.cc message_sender.cc
          peer_listener.cc peer_stream.cc real_network.cc real_world.cc secret.cc segment_file.cc
          served_method.cc served_stream.cc shared_call.cc socket_address.cc socket_listener.cc
          socket_stream.cc socket_watch.cc text_log.cc tls_errors.cc tls_files.cc tls_session.cc
          wire.cc connection_limit.cc join_secret.cc keyring.cc
          host_scratch.cc cores.cc session_thread.cc service_manager.cc container_limits.cc
          output_queue.cc server_process.cc
  PROTOS peer.proto
  FLOORS runtime
  PACKAGES absl::btree absl::flat_hash_map absl::synchronization gRPC::grpc gRPC::grpc++
           OpenSSL::Crypto OpenSSL::SSL leveldb::leveldb absl::time)

# The thread sanitizer cannot see libgrpc++ pass objects between threads, so it must ignore gRPC's
# inline code. Our own code is still checked (see hand_over.h). ccache does not read the ignore
# list, so the compile command is made to depend on the list's contents.
if(ISOCHRON_SANITIZE STREQUAL "thread")
  set(ignored ${CMAKE_CURRENT_SOURCE_DIR}/tsan_ignore.txt)
  set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS ${ignored})
  file(SHA1 ${ignored} ignored_contents)
  target_compile_options(runtime_real PRIVATE -fsanitize-ignorelist=${ignored})
  target_compile_definitions(runtime_real PRIVATE ISOCHRON_TSAN_IGNORE=${ignored_contents})
endif()
