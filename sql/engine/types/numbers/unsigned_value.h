// The values of pg_lsn and xid8, which are unsigned numbers of 64 bits.
//
// A Datum holds such a number minus 2^63. So it sorts, hashes and is stored like a bigint.
#ifndef SQL_ENGINE_TYPES_NUMBERS_UNSIGNED_VALUE_H_
#define SQL_ENGINE_TYPES_NUMBERS_UNSIGNED_VALUE_H_

#include <cstdint>
#include <string>

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "sql/engine/types/datum.h"

namespace sql {

inline constexpr uint64_t kUnsignedBias = uint64_t{1} << 63;

inline Datum UnsignedDatum(uint64_t number) {
  return Datum(static_cast<int64_t>(number ^ kUnsignedBias));
}
inline uint64_t UnsignedOf(const Datum& value) {
  return static_cast<uint64_t>(value.integer()) ^ kUnsignedBias;
}

// The text of a pg_lsn is like 16/B374D848.
std::string LsnText(uint64_t lsn);
absl::StatusOr<uint64_t> ParseLsn(absl::string_view text);
absl::StatusOr<uint64_t> ParseXid8(absl::string_view text);

}  // namespace sql

#endif  // SQL_ENGINE_TYPES_NUMBERS_UNSIGNED_VALUE_H_
