// Type modifiers, such as the 20 of varchar(20), encoded as in pg_attribute.atttypmod.
#ifndef SQL_ENGINE_TYPES_MODIFIER_H_
#define SQL_ENGINE_TYPES_MODIFIER_H_

#include <cstdint>
#include <string>

#include "absl/status/statusor.h"
#include "absl/types/span.h"
#include "sql/engine/types/type.h"

namespace sql {

// Encodes the arguments of a type such as numeric(10, 2) or timestamp(3). Returns -1 if there are
// none. Fails with 22023 if they are invalid for the type.
absl::StatusOr<int32_t> MakeModifier(TypeId type, absl::Span<const int32_t> written);

// Formats the modifier: "(20)", "(10,2)", "", or for an interval " day to second(3)".
std::string ModifierText(const Type& type);

// Returns the n of varchar(n) or char(n), or -1 if the length is unlimited.
int32_t LengthMax(const Type& type);

struct NumericBounds {
  int precision = 0;  // 0 means unconstrained.
  int scale = 0;
};
NumericBounds BoundsOf(const Type& numeric);

// PostgreSQL's bit mask for the fields of a type such as "interval day to second".
namespace interval_fields {
inline constexpr int32_t kMonth = 1 << 1;
inline constexpr int32_t kYear = 1 << 2;
inline constexpr int32_t kDay = 1 << 3;
inline constexpr int32_t kHour = 1 << 10;
inline constexpr int32_t kMinute = 1 << 11;
inline constexpr int32_t kSecond = 1 << 12;
inline constexpr int32_t kAll = 0x7FFF;
}  // namespace interval_fields
int32_t IntervalFields(const Type& interval);

// Returns the fractional-second precision (at most 6) of a time, timestamp or interval type.
int SecondDigits(const Type& type);

}  // namespace sql

#endif  // SQL_ENGINE_TYPES_MODIFIER_H_
