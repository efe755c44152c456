// ListenOn: opens a listening socket, or returns a readable error.
// CheckListenAddress: only checks the address. gRPC's own error would not give the cause.
#ifndef RUNTIME_REAL_SOCKETS_LISTEN_ADDRESS_H_
#define RUNTIME_REAL_SOCKETS_LISTEN_ADDRESS_H_

#include <string>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "runtime/real/file_descriptor.h"

namespace real {

// Returns a non-blocking socket that listens on `address` ("host:port"; port 0 picks a free port).
// May block on DNS. Errors: INVALID_ARGUMENT (malformed address), NOT_FOUND (unknown host),
// ALREADY_EXISTS (port in use), PERMISSION_DENIED or UNAVAILABLE (cannot bind).
absl::StatusOr<FileDescriptor> ListenOn(const std::string& address);

// Returns the status of ListenOn(address) without keeping the socket.
absl::Status CheckListenAddress(const std::string& address);

}  // namespace real

#endif  // RUNTIME_REAL_SOCKETS_LISTEN_ADDRESS_H_
