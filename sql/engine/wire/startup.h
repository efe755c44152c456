// ReceiveStartup(): reads the start of a connection: an optional request for TLS, then either a
// StartupMessage or a CancelRequest.
#ifndef SQL_ENGINE_WIRE_STARTUP_H_
#define SQL_ENGINE_WIRE_STARTUP_H_

#include <cstdint>
#include <string>
#include <utility>
#include <variant>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "runtime/tasks/task.h"
#include "sql/engine/session/session.h"
#include "sql/engine/wire/client_channel.h"

namespace sql::wire {

struct CancelRequest {
  int32_t process_id = 0;
  int32_t secret_key = 0;
};

// The errors are meant for the client: 08P01, 0A000 (unsupported version) and 28000 (no user).
runtime::Task<absl::StatusOr<std::variant<SessionOptions, CancelRequest>>> ReceiveStartup(
    ClientChannel* channel);

// Parses the startup parameter "options" (PGOPTIONS): "-c name=value --name=value". A backslash
// escapes a space in a value.
absl::StatusOr<std::vector<std::pair<std::string, std::string>>> ParseOptions(
    absl::string_view options);

}  // namespace sql::wire

#endif  // SQL_ENGINE_WIRE_STARTUP_H_
