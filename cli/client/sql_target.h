// SqlTarget: where a client connects, and as whom. The functions put that into libpq's terms.
#ifndef CLI_CLIENT_SQL_TARGET_H_
#define CLI_CLIENT_SQL_TARGET_H_

#include <cstdint>
#include <map>
#include <string>

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"

namespace cli {

inline constexpr char kDefaultSqlPort[] = "5433";

// The parts that are not empty override those of `address`.
struct SqlTarget {
  enum class Prompt : uint8_t { kIfNeeded, kAlways, kNever };

  // A host, a port, "host:port", or a URL or connection string of libpq.
  std::string address;
  std::string database = {};
  std::string user = {};
  std::string host = {};
  std::string port = {};
  std::string password = {};
  Prompt prompt = Prompt::kIfNeeded;  // When to ask for the password.
  bool replication = false;           // The connection also takes replication commands.
  // SqlClient uses it if nothing else names a database. If it is empty, libpq chooses.
  std::string default_database = "isochron";
};

// Whether the address is a URL or a connection string.
bool IsConnectionString(absl::string_view address);
// Whether the address has no host: it is empty, or only a port.
bool LacksHost(absl::string_view address);

struct HostAndPort {
  std::string host;  // An IPv6 address has no brackets here.
  std::string port;
};
// Splits an address that is not a connection string. A missing part is empty.
HostAndPort SplitAddress(const std::string& address);

// Converts an address to a connection string. The defaults are 127.0.0.1, PGPORT or else 5433, and
// the role and database isochron. They do not apply to a URL or a connection string.
std::string ConnectionInfo(const std::string& address);

using ConnectionOptions = std::map<std::string, std::string>;  // The keys are libpq's keywords.
absl::StatusOr<ConnectionOptions> OptionsOfTarget(const SqlTarget& target);
// Returns a connection string, without the options that are empty.
std::string TextOfOptions(const ConnectionOptions& options);

}  // namespace cli

#endif  // CLI_CLIENT_SQL_TARGET_H_
