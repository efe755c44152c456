#include "sql/types/modifier.h"

#include <algorithm>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "sql/types/error.h"

namespace sql {
namespace {

// PostgreSQL adds the size of a header to the modifier of a variable-length type.
constexpr int32_t kHeader = 4;
constexpr int32_t kLengthMax = 10'485'760;
constexpr int kPrecisionMax = 1000;
constexpr int kSecondDigitsMax = 6;

// An interval's modifier has the field mask in its upper half and the precision in its lower half.
constexpr int32_t kFullPrecision = 0xFFFF;
using namespace interval_fields;

struct FieldsName {
  int32_t fields;
  absl::string_view name;
};
constexpr FieldsName kFieldsNames[] = {
    {kYear, " year"},
    {kMonth, " month"},
    {kDay, " day"},
    {kHour, " hour"},
    {kMinute, " minute"},
    {kSecond, " second"},
    {kYear | kMonth, " year to month"},
    {kDay | kHour, " day to hour"},
    {kDay | kHour | kMinute, " day to minute"},
    {kDay | kHour | kMinute | kSecond, " day to second"},
    {kHour | kMinute, " hour to minute"},
    {kHour | kMinute | kSecond, " hour to second"},
    {kMinute | kSecond, " minute to second"},
};

absl::Status Invalid(absl::string_view message) {
  return SqlError(sqlstate::kInvalidParameter, message);
}

absl::StatusOr<int32_t> LengthModifier(TypeId type, absl::Span<const int32_t> written) {
  const absl::string_view name = type == TypeId::kBpchar ? "char" : ShortTypeName(type);
  if (written.size() != 1) return Invalid("invalid type modifier");
  if (written[0] < 1) return Invalid(absl::StrCat("length for type ", name, " must be at least 1"));
  if (written[0] > kLengthMax) {
    return Invalid(absl::StrCat("length for type ", name, " cannot exceed ", kLengthMax));
  }
  return written[0] + (IsText(type) ? kHeader : 0);
}

absl::StatusOr<int32_t> NumericModifier(absl::Span<const int32_t> written) {
  if (written.size() > 2) return Invalid("invalid NUMERIC type modifier");
  const int32_t precision = written[0];
  const int32_t scale = written.size() == 2 ? written[1] : 0;
  if (precision < 1 || precision > kPrecisionMax) {
    return Invalid(
        absl::StrFormat("NUMERIC precision %d must be between 1 and %d", precision, kPrecisionMax));
  }
  if (scale < -kPrecisionMax || scale > kPrecisionMax) {
    return Invalid(absl::StrFormat("NUMERIC scale %d must be between %d and %d", scale,
                                   -kPrecisionMax, kPrecisionMax));
  }
  return ((precision << 16) | (scale & 0x7FF)) + kHeader;
}

absl::StatusOr<int32_t> SecondsModifier(TypeId type, int32_t digits) {
  if (digits < 0) {
    std::string name = std::string(ShortTypeName(type));
    absl::AsciiStrToUpper(&name);
    return Invalid(absl::StrCat(name, "(", digits, ") precision must not be negative"));
  }
  return std::min(digits, kSecondDigitsMax);
}

absl::StatusOr<int32_t> IntervalModifier(absl::Span<const int32_t> written) {
  const int32_t fields = written[0];
  if (written.size() == 1) return fields == kAll ? -1 : (fields << 16) | kFullPrecision;
  const auto digits = SecondsModifier(TypeId::kInterval, written[1]);
  if (!digits.ok()) return digits;
  return (fields << 16) | *digits;
}

}  // namespace

absl::StatusOr<int32_t> MakeModifier(TypeId type, absl::Span<const int32_t> written) {
  if (written.empty()) return -1;
  switch (type) {
    case TypeId::kVarchar:
    case TypeId::kBpchar:
    case TypeId::kBit:
    case TypeId::kVarbit:
      return LengthModifier(type, written);
    case TypeId::kNumeric:
      return NumericModifier(written);
    case TypeId::kTime:
    case TypeId::kTimetz:
    case TypeId::kTimestamp:
    case TypeId::kTimestamptz:
      if (written.size() != 1) return Invalid("invalid type modifier");
      return SecondsModifier(type, written[0]);
    case TypeId::kInterval:
      if (written.size() > 2) return Invalid("invalid INTERVAL type modifier");
      return IntervalModifier(written);
    default:
      return SqlError(
          sqlstate::kSyntaxError,
          absl::StrCat("type modifier is not allowed for type \"", ShortTypeName(type), "\""));
  }
}

int32_t LengthMax(const Type& type) {
  return type.modifier < kHeader ? -1 : type.modifier - kHeader;
}

NumericBounds BoundsOf(const Type& numeric) {
  if (numeric.modifier < kHeader) return {};
  const int32_t packed = numeric.modifier - kHeader;
  // The scale is a signed 11-bit number.
  return {.precision = packed >> 16, .scale = ((packed & 0x7FF) ^ 0x400) - 0x400};
}

int SecondDigits(const Type& type) {
  if (type.modifier < 0) return kSecondDigitsMax;
  const int32_t digits = type.id == TypeId::kInterval ? type.modifier & 0xFFFF : type.modifier;
  return std::min(digits, kSecondDigitsMax);
}

int32_t IntervalFields(const Type& interval) {
  return interval.modifier < 0 ? kAll : (interval.modifier >> 16) & kAll;
}

std::string ModifierText(const Type& type) {
  if (type.modifier < 0) return "";
  switch (type.id) {
    case TypeId::kVarchar:
    case TypeId::kBpchar:
      return absl::StrCat("(", LengthMax(type), ")");
    case TypeId::kNumeric: {
      const NumericBounds bounds = BoundsOf(type);
      return absl::StrCat("(", bounds.precision, ",", bounds.scale, ")");
    }
    case TypeId::kTime:
    case TypeId::kTimetz:
    case TypeId::kTimestamp:
    case TypeId::kTimestamptz:
    case TypeId::kBit:
    case TypeId::kVarbit:
      return absl::StrCat("(", type.modifier, ")");
    case TypeId::kInterval: {
      std::string text;
      for (const FieldsName& name : kFieldsNames) {
        if (name.fields == IntervalFields(type)) text = std::string(name.name);
      }
      if ((type.modifier & 0xFFFF) != kFullPrecision) {
        absl::StrAppend(&text, "(", type.modifier & 0xFFFF, ")");
      }
      return text;
    }
    default:
      return "";
  }
}

}  // namespace sql
