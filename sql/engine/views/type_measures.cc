#include "sql/engine/views/type_measures.h"

#include <cstdint>
#include <string>
#include <utility>

#include "absl/strings/ascii.h"
#include "sql/engine/types/modifier.h"
#include "sql/engine/views/view_rows.h"

namespace sql {
namespace {

Measures BinaryNumber(int64_t bits, Datum scale) {
  return {.precision = Number(bits), .radix = Number(2), .scale = std::move(scale)};
}

Datum NamesOfIntervalFields(const Type& interval) {
  const std::string text = ModifierText(interval);
  return text.starts_with(' ') ? Datum(absl::AsciiStrToUpper(text.substr(1))) : Datum();
}

}  // namespace

Measures MeasuresOf(const Type& type) {
  if (type.array) return {};
  constexpr int64_t kCharacterBytes = 4, kTextBytes = int64_t{1} << 30;
  switch (type.id) {
    case TypeId::kSmallint:
      return BinaryNumber(16, Number(0));
    case TypeId::kInteger:
      return BinaryNumber(32, Number(0));
    case TypeId::kBigint:
      return BinaryNumber(64, Number(0));
    case TypeId::kReal:
      return BinaryNumber(24, Datum());
    case TypeId::kDouble:
      return BinaryNumber(53, Datum());
    case TypeId::kNumeric: {
      const NumericBounds bounds = BoundsOf(type);
      if (bounds.precision == 0) return {.radix = Number(10)};
      return {.precision = Number(bounds.precision),
              .radix = Number(10),
              .scale = Number(bounds.scale)};
    }
    case TypeId::kText:
    case TypeId::kVarchar:
    case TypeId::kBpchar: {
      const int64_t length = LengthMax(type);
      if (length < 0) return {.bytes = Number(kTextBytes)};
      return {.characters = Number(length), .bytes = Number(length * kCharacterBytes)};
    }
    case TypeId::kBit:
    case TypeId::kVarbit:
      return {.characters = type.modifier < 0 ? Datum() : Number(type.modifier)};
    case TypeId::kDate:
      return {.second_digits = Number(0)};
    case TypeId::kTime:
    case TypeId::kTimetz:
    case TypeId::kTimestamp:
    case TypeId::kTimestamptz:
      return {.second_digits = Number(SecondDigits(type))};
    case TypeId::kInterval:
      return {.second_digits = Number(SecondDigits(type)),
              .interval_fields = NamesOfIntervalFields(type)};
    default:
      return {};
  }
}

}  // namespace sql
