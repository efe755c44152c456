// The functions of the extension uuid-ossp (RFC 4122).
#include <algorithm>
#include <cstdint>
#include <string>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "runtime/base/status_macros.h"
#include "sql/engine/expression/functions/identifiers/random_uuid.h"
#include "sql/engine/expression/registry.h"
#include "sql/engine/expression/wrap.h"
#include "sql/engine/types/time/calendar.h"
#include "sql/extensions/pgcrypto/digests.h"
#include "sql/extensions/uuid/extension.h"

namespace sql {
namespace {

Uuid UuidOfHalves(uint64_t high, uint64_t low) {
  Uuid uuid;
  for (size_t i = 0; i < uuid.size(); ++i)
    uuid[i] = static_cast<uint8_t>((i < 8 ? high : low) >> (56 - i % 8 * 8));
  return uuid;
}

// The node is a random multicast address, which the RFC allows in place of a hardware address.
Uuid TimeBasedUuid(const Evaluation& in) {
  constexpr uint64_t kMulticast = uint64_t{1} << 40;
  const auto ticks =
      static_cast<uint64_t>(10 * (in.session->clock() - DaysOf({1582, 10, 15}) * kPerDay));
  const uint64_t time = ticks << 32 | (ticks >> 32 & 0xFFFF) << 16 | ticks >> 48;
  uint64_t node = 0;
  for (const uint8_t byte : RandomUuid(in)) node = node << 8 | byte;
  return WithVersion(1, UuidOfHalves(time, node | kMulticast));
}

template <int kVersion>
absl::StatusOr<Uuid> NameBasedUuid(const Uuid& space, const std::string& name) {
  ASSIGN_OR_RETURN(
      const std::string digest,
      NamedDigest(std::string(space.begin(), space.end()) + name, kVersion == 3 ? "md5" : "sha1"));
  Uuid uuid;
  std::copy(digest.begin(), digest.begin() + uuid.size(), uuid.begin());
  return WithVersion(kVersion, uuid);
}

Uuid NilUuid() { return {}; }
template <uint64_t kNumber>
Uuid NamespaceUuid() {
  return UuidOfHalves(0x6ba7b810'9dad'11d1 + (kNumber << 32), 0x80b4'00c04fd430c8);
}

constexpr FunctionEntry kUuidFunctions[] = {
    {"uuid_generate_v1() uuid", Wrap<TimeBasedUuid>, kVolatile},
    {"uuid_generate_v1mc() uuid", Wrap<TimeBasedUuid>, kVolatile},
    {"uuid_generate_v3(uuid, text) uuid", Wrap<NameBasedUuid<3>>},
    {"uuid_generate_v4() uuid", Wrap<RandomUuid>, kVolatile},
    {"uuid_generate_v5(uuid, text) uuid", Wrap<NameBasedUuid<5>>},
    {"uuid_nil() uuid", Wrap<NilUuid>},
    {"uuid_ns_dns() uuid", Wrap<NamespaceUuid<0>>},
    {"uuid_ns_url() uuid", Wrap<NamespaceUuid<1>>},
    {"uuid_ns_oid() uuid", Wrap<NamespaceUuid<2>>},
    {"uuid_ns_x500() uuid", Wrap<NamespaceUuid<4>>},
};

}  // namespace

FunctionEntries UuidFunctions() { return kUuidFunctions; }

}  // namespace sql
