#include "sql/engine/types/network.h"

#include <arpa/inet.h>

#include <algorithm>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "absl/algorithm/container.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/ascii.h"
#include "absl/strings/escaping.h"
#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_split.h"
#include "absl/strings/string_view.h"
#include "sql/engine/types/error.h"

namespace sql {
namespace {

std::optional<int> SmallNumber(absl::string_view digits, int max) {
  int number = 0;
  if (!absl::c_all_of(digits, absl::ascii_isdigit) || !absl::SimpleAtoi(digits, &number) ||
      number > max)
    return std::nullopt;
  return number;
}

// Trailing octets may be left out if the prefix does not need them. A cidr without a prefix gets
// that of its address class.
std::optional<Inet> ParseIpv4(TypeId type, absl::string_view host, std::optional<int> prefix) {
  std::string bytes;
  for (const absl::string_view part : absl::StrSplit(host, '.')) {
    const std::optional<int> octet = SmallNumber(part, 255);
    if (!octet || bytes.size() == 4) return std::nullopt;
    bytes.push_back(static_cast<char>(*octet));
  }
  const int written = 8 * static_cast<int>(bytes.size());
  if (type == TypeId::kInet && prefix.value_or(32) >= written + 8) return std::nullopt;
  const auto first = static_cast<uint8_t>(bytes[0]);
  const int classful = first >= 240   ? 32
                       : first >= 224 ? 8
                       : first >= 192 ? 24
                       : first >= 128 ? 16
                                      : 8;
  bytes.resize(4);
  return Inet::OfBytes(bytes, prefix.value_or(std::max(classful, written)));
}

std::optional<Inet> ParseAddress(TypeId type, absl::string_view text) {
  const absl::string_view host = text.substr(0, text.find('/'));
  const bool is_ipv6 = absl::StrContains(host, ':');
  std::optional<int> prefix;
  if (host.size() < text.size()) {
    prefix = SmallNumber(text.substr(host.size() + 1), is_ipv6 ? 128 : 32);
    if (!prefix) return std::nullopt;
  }
  if (!is_ipv6) return ParseIpv4(type, host, prefix);
  std::string bytes(16, '\0');
  if (inet_pton(AF_INET6, std::string(host).c_str(), bytes.data()) != 1) return std::nullopt;
  return Inet::OfBytes(bytes, prefix.value_or(128));
}

absl::Status InvalidAddress(TypeId type, absl::string_view text) {
  return SqlError(sqlstate::kInvalidText, absl::StrCat("invalid input syntax for type ",
                                                       ShortTypeName(type), ": \"", text, "\""));
}

}  // namespace

Inet Inet::Of(const Datum& value) {
  const absl::string_view bytes = value.text();
  if (bytes.empty()) return {};
  const size_t half = bytes.size() / 2;
  return OfBytes(bytes.substr(half + 1), static_cast<uint8_t>(bytes[half]));
}

Datum Inet::ToDatum() const {
  return Datum(static_cast<char>(width) + network().AddressBytes() + static_cast<char>(prefix) +
               AddressBytes());
}

Inet Inet::OfBytes(absl::string_view bytes, int prefix) {
  Inet inet{.width = bytes.size() == 4 ? 32 : 128, .prefix = prefix};
  for (const char byte : bytes) inet.address = inet.address << 8 | static_cast<uint8_t>(byte);
  return inet;
}

std::string Inet::AddressBytes() const {
  std::string bytes;
  for (int shift = width - 8; shift >= 0; shift -= 8)
    bytes.push_back(static_cast<char>(address >> shift));
  return bytes;
}

absl::StatusOr<Datum> ParseInet(TypeId type, absl::string_view text) {
  const std::optional<Inet> inet = ParseAddress(type, text);
  if (!inet) return InvalidAddress(type, text);
  if (type == TypeId::kCidr && (inet->address & inet->host_mask()) != 0) {
    return SqlError({.sqlstate = sqlstate::kInvalidText,
                     .message = absl::StrCat("invalid cidr value: \"", text, "\""),
                     .detail = "Value has bits set to right of mask."});
  }
  return inet->ToDatum();
}

std::string HostText(const Inet& inet) {
  char text[INET6_ADDRSTRLEN] = {};
  inet_ntop(inet.width == 32 ? AF_INET : AF_INET6, inet.AddressBytes().data(), text, sizeof(text));
  return text;
}

std::string InetText(TypeId type, const Inet& inet) {
  if (type == TypeId::kInet && inet.prefix == inet.width) return HostText(inet);
  return absl::StrCat(HostText(inet), "/", inet.prefix);
}

absl::StatusOr<std::string> ParseMacaddr(absl::string_view text) {
  const std::vector<absl::string_view> groups = absl::StrSplit(
      absl::StripAsciiWhitespace(text), absl::MaxSplits(absl::ByAnyChar(":-."), kMacaddrBytes));
  std::string digits;
  for (const absl::string_view group : groups) {
    const bool padded = groups.size() == kMacaddrBytes && group.size() == 1;
    const bool fits = group.size() % 2 == 0 && group.size() * groups.size() == 2 * kMacaddrBytes;
    if ((!padded && !fits) || !absl::c_all_of(group, absl::ascii_isxdigit))
      return InvalidAddress(TypeId::kMacaddr, text);
    absl::StrAppend(&digits, padded ? "0" : "", group);
  }
  return absl::HexStringToBytes(digits);
}

std::string MacaddrText(absl::string_view bytes) {
  return absl::StrJoin(absl::StrSplit(absl::BytesToHexString(bytes), absl::ByLength(2)), ":");
}

}  // namespace sql
