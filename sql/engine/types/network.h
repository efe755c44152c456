// The values of inet, cidr and macaddr.
// Errors:      22P02 for malformed text.
#ifndef SQL_ENGINE_TYPES_NETWORK_H_
#define SQL_ENGINE_TYPES_NETWORK_H_

#include <string>

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "sql/engine/types/datum.h"
#include "sql/engine/types/type.h"

namespace sql {

// An IPv4 or IPv6 address with the length of its network prefix.
struct Inet {
  using Bits = unsigned __int128;

  int width = 32;  // 32 or 128.
  int prefix = 32;
  Bits address = 0;

  // A Datum holds the width, the network, the prefix and the address as bytes. In this sequence
  // they sort in PostgreSQL's order.
  static Inet Of(const Datum& value);
  Datum ToDatum() const;
  // `bytes` are 4 or 16, the most significant first.
  static Inet OfBytes(absl::string_view bytes, int prefix);
  std::string AddressBytes() const;

  Bits all_ones() const { return ~Bits{0} >> (128 - width); }
  Bits host_mask() const { return prefix >= width ? 0 : all_ones() >> prefix; }
  Inet network() const { return {width, prefix, address & ~host_mask()}; }
};

// `type` is inet or cidr.
absl::StatusOr<Datum> ParseInet(TypeId type, absl::string_view text);
std::string InetText(TypeId type, const Inet& inet);
// Formats the address without the prefix.
std::string HostText(const Inet& inet);

inline constexpr size_t kMacaddrBytes = 6;
absl::StatusOr<std::string> ParseMacaddr(absl::string_view text);
std::string MacaddrText(absl::string_view bytes);
// A macaddr8 holds an address of six bytes with FF FE in its middle.
inline std::string WidenedMacaddr(std::string bytes) {
  if (bytes.size() == kMacaddrBytes) bytes.insert(kMacaddrBytes / 2, "\xff\xfe");
  return bytes;
}

}  // namespace sql

#endif  // SQL_ENGINE_TYPES_NETWORK_H_
