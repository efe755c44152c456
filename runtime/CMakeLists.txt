add_floor(
  runtime
  SOURCES cancel_scope.cc check.cc event.cc executor.cc format.cc log.cc metrics.cc random.cc
          task_scope.cc unsynced_logs.cc relay/envelope.cc relay/relay_network.cc relay/routes.cc
          interrupt.cc
  PACKAGES absl::status absl::statusor absl::str_format absl::strings absl::any_invocable
           Boost::headers leveldb::leveldb prometheus-cpp::core)

add_subdirectory(real)
add_subdirectory(simulated)
