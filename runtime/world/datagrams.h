// Datagrams: one request to a local daemon and one reply, as in chronyd's command protocol.
#ifndef RUNTIME_WORLD_DATAGRAMS_H_
#define RUNTIME_WORLD_DATAGRAMS_H_

#include <string>

#include "absl/status/statusor.h"
#include "runtime/base/time.h"
#include "runtime/tasks/task.h"

namespace runtime {

class Datagrams {
 public:
  virtual ~Datagrams() = default;

  // Sends `request` to `address` and returns the first reply that arrives within `timeout`.
  // `address` is the absolute path of a Unix datagram socket, or like "127.0.0.1:323" or
  // "[::1]:323". Errors name the address: NOT_FOUND or PERMISSION_DENIED (the socket file),
  // UNAVAILABLE (no listener), DEADLINE_EXCEEDED, INVALID_ARGUMENT (a malformed address).
  virtual Task<absl::StatusOr<std::string>> Exchange(std::string address, std::string request,
                                                     Duration timeout) = 0;
};

}  // namespace runtime

#endif  // RUNTIME_WORLD_DATAGRAMS_H_
