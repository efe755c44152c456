// The order and the hashes of values that are not wrapped in a Datum. Compare() and Hash() of
// datum.h are built from these, so code that holds whole columns of values gets the same results.
//
// A hash may differ between builds. It is never stored or sent to another node.
#ifndef SQL_ENGINE_TYPES_PLAIN_VALUES_H_
#define SQL_ENGINE_TYPES_PLAIN_VALUES_H_

#include <bit>
#include <cmath>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <string_view>

#include "absl/strings/string_view.h"
#include "runtime/base/mix_bits.h"

namespace sql {

// The result is -1, 0 or 1.
template <typename T>
int ComparePlain(const T& a, const T& b) {
  return (b < a) - (a < b);
}

// NaN is above all numbers and equals itself.
inline int CompareReals(double a, double b) {
  if (std::isnan(a) || std::isnan(b)) return std::isnan(a) - std::isnan(b);
  return ComparePlain(a, b);
}

using runtime::MixBits;

inline constexpr size_t kHashOfNull = 0;
inline size_t HashOfBoolean(bool value) { return MixBits(value ? 1 : 2); }
inline size_t HashOfInteger(int64_t value) { return MixBits(static_cast<uint64_t>(value)); }

inline size_t HashOfReal(double value) {
  if (value == 0) value = 0;  // Turns -0 into 0.
  return std::isnan(value) ? 1 : MixBits(std::bit_cast<uint64_t>(value));
}

inline size_t HashOfText(absl::string_view text) {
  return std::hash<std::string_view>()(std::string_view(text.data(), text.size()));
}

// Returns Decimal::Hash() of value * 10^-scale. `Integer` has 64 or 128 bits.
template <typename Integer>
size_t HashOfScaled(Integer value, int scale) {
  if (value == 0) return 0;
  for (; scale > 0 && value % 10 == 0; --scale) value /= 10;
  const auto high = static_cast<uint64_t>(static_cast<__int128>(value) >> 64);
  return static_cast<uint64_t>(value) ^ (high * 31) ^ (static_cast<size_t>(scale) << 58);
}

// Adds the hash of one more value to that of a key. The hash of an empty key is 0.
inline size_t ExtendKeyHash(size_t of_key, size_t of_value) {
  const size_t hash = (of_key ^ of_value) * 0x9E3779B97F4A7C15U;
  return hash ^ (hash >> 32);
}

}  // namespace sql

#endif  // SQL_ENGINE_TYPES_PLAIN_VALUES_H_
