add_floor(
  runtime
  SOURCES tasks/cancel_scope.cc base/check.cc tasks/event.cc tasks/executor.cc base/format.cc
          world/host_table.cc metrics/log.cc metrics/metrics.cc base/random.cc
          tasks/task_scope.cc world/unsynced_logs.cc relay/envelope.cc relay/relay_network.cc
          relay/routes.cc tasks/interrupt.cc levels/release.cc levels/cluster_level.cc
          base/geography.cc tasks/heap_limit.cc base/recycled.cc admission/gate.cc
          admission/throttle.cc admission/kernel/admission_queue.cc admission/kernel/shares.cc
          admission/memory_gauge.cc admission/memory_watch.cc
  PACKAGES absl::status absl::statusor absl::str_format absl::strings absl::any_invocable
           absl::cleanup Boost::headers leveldb::leveldb prometheus-cpp::core)

# Only this file contains the release's number, so a new number recompiles nothing else.
file(CONFIGURE OUTPUT release_number.cc CONTENT [[
#include "runtime/levels/release.h"
const char* runtime::ReleaseNumber() { return "@PROJECT_VERSION@"; }
]] @ONLY)
target_sources(runtime PRIVATE ${CMAKE_CURRENT_BINARY_DIR}/release_number.cc)

add_subdirectory(real)
add_subdirectory(simulated)
