#include "server/disk_wait.h"

#include <chrono>

#include "runtime/base/status_macros.h"
#include "runtime/metrics/log.h"
#include "runtime/real/process/text_log.h"
#include "runtime/tasks/sleep.h"

namespace server {

runtime::Task<absl::Status> TellOfWaitForDisk(Node* node, runtime::NodeId id, bool logs_to_file) {
  const absl::Status starting = node->loops().status();
  for (bool told = !logs_to_file;;) {
    CO_RETURN_IF_ERROR(co_await runtime::SleepFor(std::chrono::seconds(1)));
    const absl::Status why = node->loops().status();
    if (told || why.ok() || why == starting) continue;
    real::TextLog::ToStandardError(runtime::Severity::kWarning)
        ->Write(runtime::Severity::kWarning, "server.waiting_for_disk",
                {{"node", id.value()}, {"why", why.message()}});
    told = true;
  }
}

}  // namespace server
