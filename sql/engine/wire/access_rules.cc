#include "sql/engine/wire/access_rules.h"

#include <arpa/inet.h>

#include <algorithm>
#include <optional>
#include <utility>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "absl/strings/strip.h"
#include "runtime/base/status_macros.h"

namespace sql::wire {
namespace {

using Address = std::array<uint8_t, 16>;

constexpr int kAddressBits = 128;
constexpr int kIpv4Offset = 96;  // The bit offset of an IPv4 address in its IPv6 mapping.

// Sets `*offset` to the number of bits to add to a prefix length: 96 for IPv4, 0 for IPv6.
std::optional<Address> ParseAddress(const std::string& text, int* offset) {
  Address address{};
  *offset = 0;
  if (inet_pton(AF_INET6, text.c_str(), address.data()) == 1) return address;
  *offset = kIpv4Offset;
  address = {};
  address[10] = address[11] = 0xff;
  if (inet_pton(AF_INET, text.c_str(), address.data() + 12) == 1) return address;
  return std::nullopt;
}

// Parses "10.1.0.0/16", "fd00::/8" or a single address.
bool ParseNetwork(absl::string_view text, AccessRule* rule) {
  const std::pair<std::string, std::string> parts = absl::StrSplit(text, absl::MaxSplits('/', 1));
  int offset = 0;
  const std::optional<Address> address = ParseAddress(parts.first, &offset);
  if (!address.has_value()) return false;
  rule->place = AccessRule::Place::kNetwork;
  rule->address = *address;
  rule->bits = kAddressBits - offset;
  if (parts.first.size() != text.size() && !absl::SimpleAtoi(parts.second, &rule->bits)) {
    return false;
  }
  if (rule->bits < 0 || rule->bits > kAddressBits - offset) return false;
  rule->bits += offset;
  return true;
}

bool ParsePlace(absl::string_view text, AccessRule* rule) {
  if (text == "local") {
    rule->place = AccessRule::Place::kLocal;
  } else if (text != "all") {
    return ParseNetwork(text, rule);
  }
  return true;
}

std::optional<AccessRule> ParseRule(absl::string_view line) {
  const std::vector<absl::string_view> words = absl::StrSplit(line, ' ', absl::SkipEmpty());
  AccessRule rule;
  if (words.size() < 2 || words.size() > 3 || !ParsePlace(words[0], &rule)) return std::nullopt;
  rule.password = words[1] == "password";
  rule.tls = words.size() == 3;
  if ((!rule.password && words[1] != "trust") || (rule.tls && words[2] != "tls")) {
    return std::nullopt;
  }
  return rule;
}

// Extracts the address from "10.1.2.3:4711" or "[fd00::1]:4711".
std::optional<Address> AddressOf(absl::string_view peer) {
  absl::string_view host = peer.substr(0, peer.rfind(':'));
  absl::ConsumePrefix(&host, "[");
  absl::ConsumeSuffix(&host, "]");
  int offset = 0;
  return ParseAddress(std::string(host), &offset);
}

bool InNetwork(const Address& address, const AccessRule& rule) {
  const int bytes = rule.bits / 8;
  if (!std::equal(address.begin(), address.begin() + bytes, rule.address.begin())) return false;
  const int rest = rule.bits % 8;
  const auto byte = static_cast<size_t>(bytes);
  return rest == 0 || (address[byte] ^ rule.address[byte]) >> (8 - rest) == 0;
}

}  // namespace

AccessRules::AccessRules() : AccessRules(*Parse(Defaults())) {}

absl::StatusOr<AccessRules> AccessRules::Parse(const std::vector<std::string>& lines) {
  std::vector<AccessRule> rules;
  for (const std::string& line : lines) {
    const std::optional<AccessRule> rule = ParseRule(line);
    if (!rule.has_value()) {
      return absl::InvalidArgumentError(absl::StrCat(
          "'", line,
          "' is not an access rule: write 'local', 'all' or a network like 10.1.0.0/16, "
          "then 'trust' or 'password', then 'tls' to require TLS"));
    }
    rules.push_back(*rule);
  }
  return AccessRules(std::move(rules));
}

const AccessRule* AccessRules::Find(const runtime::ByteStream& client) const {
  const std::optional<Address> address = AddressOf(client.peer());
  const auto found = std::find_if(rules_.begin(), rules_.end(), [&](const AccessRule& rule) {
    switch (rule.place) {
      case AccessRule::Place::kLocal:
        return client.local();
      case AccessRule::Place::kNetwork:
        return address.has_value() && InNetwork(*address, rule);
      case AccessRule::Place::kAll:
        return true;
    }
    return false;
  });
  return found == rules_.end() ? nullptr : &*found;
}

}  // namespace sql::wire
