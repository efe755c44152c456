// Dial: the runtime::Dialer of a real node. It looks up names and reads files through `blocking`.
#ifndef RUNTIME_REAL_SOCKETS_DIAL_H_
#define RUNTIME_REAL_SOCKETS_DIAL_H_

#include <memory>

#include "absl/status/statusor.h"
#include "runtime/tasks/task.h"
#include "runtime/world/blocking.h"
#include "runtime/world/dialer.h"

namespace real {

runtime::Task<absl::StatusOr<std::unique_ptr<runtime::ByteStream>>> Dial(
    runtime::Blocking* blocking, runtime::DialRequest request);

}  // namespace real

#endif  // RUNTIME_REAL_SOCKETS_DIAL_H_
