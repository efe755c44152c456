// Stripes: fixed places across the key space, for short-lived records that many commits write.
//
// System rows begin in one shard. A stripe has the last id of a part (storage/key_space.h), which
// no object uses. So a new cluster has the stripes in up to kStripes shards, and a reader never has
// to ask more shards than that. The shard master takes their keys for garbage, so nothing may stay
// there for long.
//
// Format: docs/formats.md, "Stripes". It needs level 4.
#ifndef SQL_ENGINE_CATALOG_STRIPES_H_
#define SQL_ENGINE_CATALOG_STRIPES_H_

#include <cstdint>

#include "absl/strings/string_view.h"
#include "storage/crc32c.h"
#include "storage/key_range.h"
#include "storage/key_space.h"

namespace sql {

inline constexpr uint32_t kStripes = 16;

// The kinds of records that each stripe has.
enum class Striped : uint8_t { kNotifications = 1, kNewAuditRecords = 2 };

constexpr uint64_t IdOfStripe(uint32_t stripe) {
  return uint64_t{(stripe + 1) * storage::kOwnShardsPart / kStripes} * storage::kIdsPerPart - 1;
}

inline storage::Key StripePrefix(uint32_t stripe, Striped kind) {
  return storage::IdPrefix(IdOfStripe(stripe)) + static_cast<char>(kind);
}

// Spreads the names of writers evenly over the stripes.
inline uint32_t StripeFor(absl::string_view writer) { return storage::Crc32c(writer) % kStripes; }

inline bool IsInStripe(absl::string_view key) {
  const uint64_t id = storage::IdOfKey(key);
  const uint64_t stripe = id / storage::kIdsPerPart * kStripes / storage::kOwnShardsPart;
  return stripe < kStripes && id == IdOfStripe(static_cast<uint32_t>(stripe));
}

}  // namespace sql

#endif  // SQL_ENGINE_CATALOG_STRIPES_H_
