// LocalDatagrams: one request and reply over a Unix or UDP socket, on the caller's loop.
//
// A Unix server replies to the path of the client's socket, so it needs write access to that path.
// The path is created in the server's directory, as chronyc does, or else in the temporary
// directory. It is world-writable, and is always removed when the exchange ends.
#ifndef RUNTIME_REAL_SOCKETS_LOCAL_DATAGRAMS_H_
#define RUNTIME_REAL_SOCKETS_LOCAL_DATAGRAMS_H_

#include "runtime/world/datagrams.h"

namespace real {

class LocalDatagrams final : public runtime::Datagrams {
 public:
  runtime::Task<absl::StatusOr<std::string>> Exchange(std::string address, std::string request,
                                                      runtime::Duration timeout) override;
};

}  // namespace real

#endif  // RUNTIME_REAL_SOCKETS_LOCAL_DATAGRAMS_H_
