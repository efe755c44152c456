// AccessRules: decides by a client's address whether it may connect and how it must authenticate.
//
//   local trust                 clients on the server's machine need no password
//   10.1.0.0/16 password        these addresses need a role's password (SCRAM-SHA-256)
//   all password tls            all others need a password and TLS
//
// The first matching rule applies. A client that matches no rule is refused.
#ifndef SQL_ENGINE_WIRE_ACCESS_RULES_H_
#define SQL_ENGINE_WIRE_ACCESS_RULES_H_

#include <array>
#include <cstdint>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "runtime/world/byte_stream.h"

namespace sql::wire {

struct AccessRule {
  enum class Place : uint8_t { kLocal, kNetwork, kAll };
  Place place = Place::kAll;
  // For kNetwork: an IPv6 address (IPv4 is mapped to ::ffff:0:0/96) and its prefix length.
  std::array<uint8_t, 16> address{};
  int bits = 0;

  bool password = true;  // If false, the client's user name is trusted.
  bool tls = false;      // Whether TLS is required.
};

class AccessRules {
 public:
  // The rules that apply if none are configured.
  static std::vector<std::string> Defaults() { return {"local trust", "all password tls"}; }
  // Fails with INVALID_ARGUMENT, naming the malformed rule.
  static absl::StatusOr<AccessRules> Parse(const std::vector<std::string>& lines);

  // Constructs the default rules; see Defaults().
  AccessRules();

  // Returns the first rule that matches the client, or null.
  const AccessRule* Find(const runtime::ByteStream& client) const;

 private:
  explicit AccessRules(std::vector<AccessRule> rules) : rules_(std::move(rules)) {}

  std::vector<AccessRule> rules_;
};

}  // namespace sql::wire

#endif  // SQL_ENGINE_WIRE_ACCESS_RULES_H_
