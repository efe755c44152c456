// Dialer: opens a connection to a server outside the cluster, such as a publisher.
//
// Errors:      UNAVAILABLE if the server cannot be reached. The caller sets the deadline.
// Concurrency: any loop may call it. The stream belongs to that loop.
#ifndef RUNTIME_WORLD_DIALER_H_
#define RUNTIME_WORLD_DIALER_H_

#include <cstdint>
#include <functional>
#include <memory>
#include <string>

#include "absl/status/statusor.h"
#include "runtime/tasks/task.h"
#include "runtime/world/byte_stream.h"

namespace runtime {

// What ByteStream::StartTls() shows to the server, and demands of it. The files are in PEM.
struct DialTls {
  std::string authorities_file = {};  // If empty, the server's certificate is not checked.
  bool checks_name = false;           // The certificate must name the host.
  std::string certificate_file = {};  // Empty for none.
  std::string key_file = {};
};
// As DialTls::authorities_file, it stands for the authorities that the machine trusts.
inline constexpr char kSystemAuthorities[] = "system";

struct DialRequest {
  std::string host;  // A name, an address, or the path of a Unix socket.
  uint16_t port = 0;
  DialTls tls = {};
};

using Dialer = std::function<Task<absl::StatusOr<std::unique_ptr<ByteStream>>>(DialRequest)>;

}  // namespace runtime

#endif  // RUNTIME_WORLD_DIALER_H_
