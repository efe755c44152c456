// The functions, operators and casts of inet and cidr.
#include <algorithm>
#include <cstdint>
#include <functional>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/types/span.h"
#include "runtime/base/status_macros.h"
#include "sql/engine/expression/casts/casts.h"
#include "sql/engine/expression/registry.h"
#include "sql/engine/expression/terms/term_query.h"
#include "sql/engine/expression/wrap.h"
#include "sql/engine/types/error.h"
#include "sql/engine/types/network.h"

namespace sql {
namespace {

std::string HostOf(const Datum& value) { return HostText(Inet::Of(value)); }
std::string TextWithPrefix(const Datum& value) { return InetText(TypeId::kCidr, Inet::Of(value)); }
int64_t FamilyOf(const Datum& value) { return Inet::Of(value).width == 32 ? 4 : 6; }
bool SameFamily(const Datum& a, const Datum& b) { return FamilyOf(a) == FamilyOf(b); }
int64_t PrefixOf(const Datum& value) { return Inet::Of(value).prefix; }
Datum NetworkOf(const Datum& value) { return Inet::Of(value).network().ToDatum(); }

std::string AbbreviatedAddress(const Datum& value) {
  return InetText(TypeId::kInet, Inet::Of(value));
}

// Leaves out the bytes, or for IPv6 the groups, that lie behind the prefix.
std::string AbbreviatedNetwork(const Datum& value) {
  const Inet inet = Inet::Of(value);
  const bool six = inet.width == 128;
  const int bits = six ? 16 : 8;
  const int count = std::max((inet.prefix + bits - 1) / bits, six ? 2 : 1);
  std::vector<std::string> parts;
  int zeros = 0, longest = 0, end = 0;  // The longest run of zeros ends before part `end`.
  for (int i = 1; i <= count; ++i) {
    const auto part = static_cast<uint32_t>(inet.address >> (inet.width - i * bits)) % (1U << bits);
    parts.push_back(six ? absl::StrCat(absl::Hex(part)) : absl::StrCat(part));
    zeros = six && part == 0 ? zeros + 1 : 0;
    if (zeros > longest) end = i;
    longest = std::max(longest, zeros);
  }
  if (longest == 0) return absl::StrCat(absl::StrJoin(parts, six ? ":" : "."), "/", inet.prefix);
  if (inet.prefix == inet.width && longest > 1) return TextWithPrefix(value);
  return absl::StrCat(absl::StrJoin(parts.begin(), parts.begin() + end - longest, ":"),
                      "::", absl::StrJoin(parts.begin() + end, parts.end(), ":"), "/", inet.prefix);
}

Datum BroadcastOf(const Datum& value) {
  const Inet inet = Inet::Of(value);
  return Inet{inet.width, inet.prefix, inet.address | inet.host_mask()}.ToDatum();
}
Datum HostMaskOf(const Datum& value) {
  const Inet inet = Inet::Of(value);
  return Inet{inet.width, inet.width, inet.host_mask()}.ToDatum();
}
Datum InvertAddress(const Datum& value) {
  const Inet inet = Inet::Of(value);
  return Inet{inet.width, inet.prefix, inet.address ^ inet.all_ones()}.ToDatum();
}
Datum NetMaskOf(const Datum& value) { return InvertAddress(HostMaskOf(value)); }

absl::StatusOr<Datum> WithPrefix(const Function& self, const Datum& value, int64_t prefix) {
  Inet inet = Inet::Of(value);
  if (prefix < -1 || prefix > inet.width)
    return SqlError(sqlstate::kInvalidParameter, absl::StrCat("invalid mask length: ", prefix));
  inet.prefix = prefix == -1 ? inet.width : static_cast<int>(prefix);
  return (self.result.id == TypeId::kCidr ? inet.network() : inet).ToDatum();
}

// Whether the addresses agree in the shorter of their prefixes.
bool NetworksOverlap(const Datum& a, const Datum& b) {
  const Inet x = Inet::Of(a), y = Inet::Of(b);
  return x.width == y.width && ((x.address ^ y.address) & ~(x.host_mask() | y.host_mask())) == 0;
}
template <typename PrefixOrder>
bool NetworksNest(const Datum& a, const Datum& b) {
  return NetworksOverlap(a, b) && PrefixOrder()(PrefixOf(a), PrefixOf(b));
}

absl::Status RequireSameFamily(const Datum& a, const Datum& b) {
  if (SameFamily(a, b)) return absl::OkStatus();
  return SqlError(sqlstate::kInvalidParameter, "cannot combine inet values of different sizes");
}

absl::StatusOr<Datum> MergeNetworks(const Datum& a, const Datum& b) {
  RETURN_IF_ERROR(RequireSameFamily(a, b));
  Inet merged = Inet::Of(a);
  const Inet other = Inet::Of(b);
  while (merged.prefix > other.prefix || (merged.address ^ other.address) > merged.host_mask())
    --merged.prefix;
  return merged.network().ToDatum();
}

template <typename Operation>
absl::StatusOr<Datum> CombineAddresses(const Datum& a, const Datum& b) {
  RETURN_IF_ERROR(RequireSameFamily(a, b));
  const Inet x = Inet::Of(a), y = Inet::Of(b);
  return Inet{x.width, std::max(x.prefix, y.prefix), Operation()(x.address, y.address)}.ToDatum();
}

absl::Status AddressOutOfRange() {
  return SqlError(sqlstate::kNumberOutOfRange, "result is out of range");
}

template <int kSign>
absl::StatusOr<Datum> MoveAddress(const Datum& value, int64_t distance) {
  const Inet inet = Inet::Of(value);
  const __int128 step = __int128{distance} * kSign;
  const Inet::Bits moved = inet.address + static_cast<Inet::Bits>(step);
  if (moved > inet.all_ones() || (moved < inet.address) != (step < 0)) return AddressOutOfRange();
  return Inet{inet.width, inet.prefix, moved}.ToDatum();
}
absl::StatusOr<Datum> AddToAddress(int64_t distance, const Datum& value) {
  return MoveAddress<1>(value, distance);
}

absl::StatusOr<int64_t> AddressDistance(const Datum& a, const Datum& b) {
  RETURN_IF_ERROR(RequireSameFamily(a, b));
  const auto distance = static_cast<__int128>(Inet::Of(a).address - Inet::Of(b).address);
  if (distance != static_cast<int64_t>(distance)) return AddressOutOfRange();
  return static_cast<int64_t>(distance);
}

constexpr FunctionEntry kNetworkFunctions[] = {
    {"host(inet) text", Wrap<HostOf>},
    {"abbrev(inet) text", Wrap<AbbreviatedAddress>, 0, runtime::Level::k3},
    {"abbrev(cidr) text", Wrap<AbbreviatedNetwork>, 0, runtime::Level::k3},
    {"family(inet) int4", Wrap<FamilyOf>},
    {"masklen(inet) int4", Wrap<PrefixOf>},
    {"network(inet) cidr", Wrap<NetworkOf>},
    {"broadcast(inet) inet", Wrap<BroadcastOf>},
    {"hostmask(inet) inet", Wrap<HostMaskOf>},
    {"netmask(inet) inet", Wrap<NetMaskOf>},
    {"set_masklen(inet, int4) inet", Wrap<WithPrefix>},
    {"set_masklen(cidr, int4) cidr", Wrap<WithPrefix>},
    {"inet_same_family(inet, inet) bool", Wrap<SameFamily>},
    {"inet_merge(inet, inet) cidr", Wrap<MergeNetworks>},

    {"&&(inet, inet) bool", Wrap<NetworksOverlap>, 0, runtime::Level::k1, &kOverlapSupport},
    {"<<(inet, inet) bool", Wrap<NetworksNest<std::greater<>>>, 0, runtime::Level::k1,
     &kOverlapSupport},
    {"<<=(inet, inet) bool", Wrap<NetworksNest<std::greater_equal<>>>, 0, runtime::Level::k1,
     &kOverlapSupport},
    {">>(inet, inet) bool", Wrap<NetworksNest<std::less<>>>, 0, runtime::Level::k1,
     &kOverlapSupport},
    {">>=(inet, inet) bool", Wrap<NetworksNest<std::less_equal<>>>, 0, runtime::Level::k1,
     &kOverlapSupport},
    {"~(inet) inet", Wrap<InvertAddress>},
    {"&(inet, inet) inet", Wrap<CombineAddresses<std::bit_and<>>>},
    {"|(inet, inet) inet", Wrap<CombineAddresses<std::bit_or<>>>},
    {"+(inet, int8) inet", Wrap<MoveAddress<1>>},
    {"+(int8, inet) inet", Wrap<AddToAddress>},
    {"-(inet, int8) inet", Wrap<MoveAddress<-1>>},
    {"-(inet, inet) int8", Wrap<AddressDistance>},
};

constexpr CastEntry kNetworkCasts[] = {
    {"cidr(inet) cidr", Wrap<NetworkOf>, CastContext::kAssignment},
    {"text(inet) text", Wrap<TextWithPrefix>, CastContext::kAssignment},
    {"varchar(inet) varchar", Wrap<TextWithPrefix>, CastContext::kAssignment},
    {"bpchar(inet) bpchar", Wrap<TextWithPrefix>, CastContext::kAssignment},
};

}  // namespace

FunctionEntries NetworkFunctions() { return kNetworkFunctions; }
absl::Span<const CastEntry> NetworkCasts() { return kNetworkCasts; }

}  // namespace sql
