// Notifications to systemd, for a unit of Type=notify. The protocol is that of sd_notify(3): one
// datagram to the Unix socket that the environment variable NOTIFY_SOCKET names.
#ifndef RUNTIME_REAL_PROCESS_SERVICE_MANAGER_H_
#define RUNTIME_REAL_PROCESS_SERVICE_MANAGER_H_

#include "absl/status/status.h"
#include "absl/strings/string_view.h"

namespace real {

// Sends lines such as "READY=1". Does nothing if no service manager started this process.
absl::Status NotifyServiceManager(absl::string_view state);

}  // namespace real

#endif  // RUNTIME_REAL_PROCESS_SERVICE_MANAGER_H_
