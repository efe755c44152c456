// The operators, functions and casts of macaddr and macaddr8.
#include <algorithm>
#include <functional>
#include <string>

#include "absl/status/statusor.h"
#include "absl/types/span.h"
#include "sql/engine/expression/casts/casts.h"
#include "sql/engine/expression/registry.h"
#include "sql/engine/expression/wrap.h"
#include "sql/engine/types/error.h"
#include "sql/engine/types/network.h"

namespace sql {
namespace {

constexpr size_t kManufacturerBytes = 3;

template <typename Operation>
std::string CombineMacaddrs(std::string a, const std::string& b) {
  std::ranges::transform(a, b, a.begin(), Operation());
  return a;
}

std::string InvertMacaddr(std::string bytes) {
  for (char& byte : bytes) byte = static_cast<char>(~byte);
  return bytes;
}

std::string KeepManufacturer(std::string bytes) {
  std::fill(bytes.begin() + kManufacturerBytes, bytes.end(), '\0');
  return bytes;
}

std::string SetSeventhBit(std::string bytes) {
  bytes[0] |= 2;
  return bytes;
}

absl::StatusOr<std::string> NarrowedMacaddr(const std::string& wide) {
  std::string narrow = wide;
  if (WidenedMacaddr(narrow.erase(kManufacturerBytes, 2)) == wide) return narrow;
  return SqlError(sqlstate::kNumberOutOfRange, "macaddr8 data out of range to convert to macaddr");
}

constexpr FunctionEntry kMacaddrFunctions[] = {
    {"&(macaddr, macaddr) macaddr", Wrap<CombineMacaddrs<std::bit_and<char>>>},
    {"|(macaddr, macaddr) macaddr", Wrap<CombineMacaddrs<std::bit_or<char>>>},
    {"~(macaddr) macaddr", Wrap<InvertMacaddr>},
    {"trunc(macaddr) macaddr", Wrap<KeepManufacturer>},
    {"&(macaddr8, macaddr8) macaddr8", Wrap<CombineMacaddrs<std::bit_and<char>>>},
    {"|(macaddr8, macaddr8) macaddr8", Wrap<CombineMacaddrs<std::bit_or<char>>>},
    {"~(macaddr8) macaddr8", Wrap<InvertMacaddr>},
    {"trunc(macaddr8) macaddr8", Wrap<KeepManufacturer>},
    {"macaddr8_set7bit(macaddr8) macaddr8", Wrap<SetSeventhBit>},
};

constexpr CastEntry kMacaddrCasts[] = {
    {"macaddr8(macaddr) macaddr8", Wrap<WidenedMacaddr>},
    {"macaddr(macaddr8) macaddr", Wrap<NarrowedMacaddr>},
};

}  // namespace

FunctionEntries MacaddrFunctions() { return kMacaddrFunctions; }
absl::Span<const CastEntry> MacaddrCasts() { return kMacaddrCasts; }

}  // namespace sql
