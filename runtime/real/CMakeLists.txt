add_floor(
  runtime/real
  SOURCES real_world.cc
          files/device_file.cc files/host_files.cc files/host_scratch.cc files/segment_file.cc
          network/byte_budget.cc network/client_call.cc network/grpc_log.cc network/grpc_server.cc
          network/message_handlers.cc network/message_sender.cc network/peer_listener.cc
          network/peer_stream.cc network/real_network.cc network/served_method.cc
          network/served_stream.cc network/shared_call.cc network/wire.cc
          objects/bucket_address.cc objects/bucket_replies.cc objects/bucket_store.cc
          objects/object_stores.cc
          process/host_clocks.cc process/output_queue.cc process/server_process.cc
          process/resource_use.cc process/service_manager.cc process/text_log.cc
          process/log_format.cc process/printed_text.cc tls/authority_expiry.cc
          sockets/client_listener.cc sockets/connection_limit.cc sockets/listen_address.cc
          sockets/local_datagrams.cc sockets/socket_address.cc sockets/socket_listener.cc
          sockets/socket_stream.cc
          threads/compaction_threads.cc threads/container_limits.cc threads/cores.cc
          threads/helper_threads.cc threads/loop.cc threads/session_thread.cc
          threads/real_throttle.cc threads/socket_watch.cc threads/allocator.cc
          process/process_memory.cc
          tls/credentials.cc tls/join_secret.cc tls/keyring.cc tls/secret.cc tls/tls_errors.cc
          tls/tls_files.cc tls/tls_session.cc
          sockets/dial.cc sockets/proxy_header.cc tls/client_authorities.cc
          logins/ldap_login.cc logins/outside_calls.cc logins/provider_keys.cc
          logins/real_login_services.cc logins/tokens.cc
  PROTOS peer.proto
  FLOORS runtime
  PACKAGES absl::btree absl::flat_hash_map absl::synchronization gRPC::grpc gRPC::grpc++
           OpenSSL::Crypto OpenSSL::SSL leveldb::leveldb absl::time curl tinyxml2 ldap lber cjose)
target_link_libraries(runtime_real PRIVATE nlohmann_json::nlohmann_json)

# The thread sanitizer cannot see libgrpc++ pass objects between threads, so it must ignore gRPC's
# inline code. Our own code is still checked (see threads/hand_over.h). ccache does not read the
# ignore list, so the compile command is made to depend on the list's contents.
if(ISOCHRON_SANITIZE STREQUAL "thread")
  set(ignored ${CMAKE_CURRENT_SOURCE_DIR}/tsan_ignore.txt)
  set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS ${ignored})
  file(SHA1 ${ignored} ignored_contents)
  target_compile_options(runtime_real PRIVATE -fsanitize-ignorelist=${ignored})
  target_compile_definitions(runtime_real PRIVATE ISOCHRON_TSAN_IGNORE=${ignored_contents})
endif()
