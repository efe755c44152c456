// ConnectionString: where a publisher is, and how to log in there. It reads both of libpq's forms,
// "host=a port=5432" and "postgresql://a:5432/shop". It uses no environment and no home folder.
#ifndef SQL_SERVICES_SUBSCRIPTIONS_CONNECTION_STRING_H_
#define SQL_SERVICES_SUBSCRIPTIONS_CONNECTION_STRING_H_

#include <chrono>
#include <cstdint>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "runtime/base/time.h"
#include "runtime/world/byte_stream.h"
#include "runtime/world/dialer.h"

namespace sql::subscriptions {

struct ConnectionString {
  struct Host {
    std::string name;  // A name, an address, or the folder of a Unix socket.
    uint16_t port = 0;
  };
  // A value of sslmode or channel_binding. verify-ca and verify-full are kRequire, and set `tls`.
  enum class Demand : uint8_t { kDisable, kAllow, kPrefer, kRequire };

  // Fails with 42601 for bad syntax or values, and with 0A000 for an option of libpq that
  // subscriptions lack. No error shows the password.
  static absl::StatusOr<ConnectionString> Parse(absl::string_view text);

  std::vector<Host> hosts = {};
  std::string user = {};
  std::string password = {};
  std::string database = {};
  std::string application_name = {};
  std::string options = {};
  Demand encryption = Demand::kPrefer;
  Demand channel_binding = Demand::kPrefer;
  runtime::DialTls tls = {};
  bool needs_primary = false;                                    // target_session_attrs sets it.
  runtime::Duration connect_timeout = std::chrono::seconds(10);  // Each host gets this long.
  runtime::Keepalive keepalive = {};
};

// Returns a connection string for views: with "<hidden>" in place of its password.
std::string WithoutPassword(absl::string_view text);

}  // namespace sql::subscriptions

#endif  // SQL_SERVICES_SUBSCRIPTIONS_CONNECTION_STRING_H_
