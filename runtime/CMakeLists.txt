add_floor(
  runtime
  SOURCES cancel_scope.cc check.cc event.cc executor.cc format.cc
          host_table.cc log.cc metrics.cc random.cc
          task_scope.cc unsynced_logs.cc relay/envelope.cc relay/relay_network.cc relay/routes.cc
          interrupt.cc release.cc cluster_level.cc geography.cc heap_limit.cc recycled.cc
          admission/gate.cc admission/throttle.cc admission/kernel/admission_queue.cc
          admission/kernel/shares.cc
  PACKAGES absl::status absl::statusor absl::str_format absl::strings absl::any_invocable
           absl::cleanup Boost::headers leveldb::leveldb prometheus-cpp::core)

# Only this file contains the release's number, so a new number recompiles nothing else.
file(CONFIGURE OUTPUT release_number.cc CONTENT [[
#include "runtime/release.h"
const char* runtime::ReleaseNumber() { return "@PROJECT_VERSION@"; }
]] @ONLY)
target_sources(runtime PRIVATE ${CMAKE_CURRENT_BINARY_DIR}/release_number.cc)

add_subdirectory(real)
add_subdirectory(simulated)
