#include "sql/engine/types/modifier.h"

#include <algorithm>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "runtime/base/status_macros.h"
#include "sql/engine/types/containers/array_shape.h"
#include "sql/engine/types/error.h"
#include "sql/engine/types/format.h"
#include "sql/engine/types/numbers/decimal.h"
#include "sql/engine/types/text/utf8.h"
#include "sql/engine/types/time/calendar.h"
#include "sql/engine/types/time/datetime.h"
#include "sql/engine/types/time/zoned_time.h"
#include "sql/engine/types/type_record.h"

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

absl::StatusOr<int32_t> NumericModifier(TypeId /*type*/, absl::Span<const int32_t> written) {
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

absl::StatusOr<int32_t> TimeModifier(TypeId type, absl::Span<const int32_t> written) {
  if (written.size() != 1) return Invalid("invalid type modifier");
  return SecondsModifier(type, written[0]);
}

absl::StatusOr<int32_t> IntervalModifier(TypeId /*type*/, absl::Span<const int32_t> written) {
  if (written.size() > 2) return Invalid("invalid INTERVAL type modifier");
  const int32_t fields = written[0];
  if (written.size() == 1) return fields == kAll ? -1 : (fields << 16) | kFullPrecision;
  const auto digits = SecondsModifier(TypeId::kInterval, written[1]);
  if (!digits.ok()) return digits;
  return (fields << 16) | *digits;
}

absl::StatusOr<Datum> FitText(const Type& type, Datum&& value, bool cut) {
  const std::string& text = value.text();
  const auto length_max = static_cast<size_t>(LengthMax(type));
  // A character takes at least one byte, so the characters rarely need counting.
  const bool is_padded = type.id == TypeId::kBpchar;
  if (text.size() <= length_max && !is_padded) return std::move(value);
  const size_t end = OffsetOf(text, length_max);
  if (end < text.size()) {
    if (!cut && text.find_first_not_of(' ', end) != std::string::npos) {
      return SqlError(sqlstate::kStringTooLong,
                      absl::StrCat("value too long for type ",
                                   TypeName({.id = type.id, .modifier = type.modifier})));
    }
    return Datum(text.substr(0, end));
  }
  const size_t characters = is_padded ? CharactersOf(text) : length_max;
  if (characters >= length_max) return std::move(value);
  std::string padded(text.size() + length_max - characters, ' ');
  text.copy(padded.data(), text.size());
  return Datum(std::move(padded));
}

absl::StatusOr<Datum> FitNumeric(const Type& type, Datum&& value, bool /*cut*/) {
  const NumericBounds bounds = BoundsOf(type);
  const Decimal& number = value.decimal();
  const auto refuse = [&](absl::string_view problem) {
    return SqlError(ErrorReport{.sqlstate = sqlstate::kNumberOutOfRange,
                                .message = "numeric field overflow",
                                .detail = absl::StrCat("A field with precision ", bounds.precision,
                                                       ", scale ", bounds.scale, " ", problem)});
  };
  if (number.kind() == Decimal::Kind::kNaN) return std::move(value);
  if (!number.is_number()) return refuse("cannot hold an infinite value.");
  if (std::optional<int64_t> rest = number.Unscaled(); rest && number.scale() == bounds.scale) {
    for (int digits = 0; digits < bounds.precision && *rest != 0; ++digits) *rest /= 10;
    if (*rest == 0) return std::move(value);
  }
  Decimal rounded = number.Rounded(bounds.scale);
  const int whole_digits_max = bounds.precision - bounds.scale;
  const int whole_digits = static_cast<int>(rounded.digits().size()) - rounded.scale();
  if (rounded.sign() != 0 && whole_digits > whole_digits_max) {
    return refuse(absl::StrCat("must round to an absolute value less than ",
                               whole_digits_max == 0 ? "1" : absl::StrCat("10^", whole_digits_max),
                               "."));
  }
  if (bounds.scale == number.scale()) return std::move(value);
  return Datum(std::move(rounded));
}

absl::StatusOr<Datum> FitBits(const Type& type, Datum&& value, bool cut) {
  std::string bits = value.text();
  const auto length = static_cast<size_t>(type.modifier);
  const bool varies = type.id == TypeId::kVarbit;
  if (cut && (!varies || bits.size() > length)) bits.resize(length, '0');
  if (varies ? bits.size() <= length : bits.size() == length) return Datum(std::move(bits));
  if (varies)
    return SqlError(sqlstate::kStringTooLong,
                    absl::StrCat("bit string too long for type bit varying(", length, ")"));
  return SqlError(
      sqlstate::kStringLengthMismatch,
      absl::StrCat("bit string length ", bits.size(), " does not match type bit(", length, ")"));
}

absl::StatusOr<Datum> FitInterval(const Type& type, Datum&& value, bool /*cut*/) {
  Interval interval = value.interval();
  const int32_t fields = IntervalFields(type);
  const auto cut_time = [&](int64_t unit) {
    interval.microseconds -= interval.microseconds % unit;
  };
  // The interval is truncated to the smallest field that the type names.
  if ((fields & kSecond) != 0) {
    interval.microseconds = RoundSeconds(interval.microseconds, SecondDigits(type));
  } else if ((fields & kMinute) != 0) {
    cut_time(kPerMinute);
  } else if ((fields & kHour) != 0) {
    cut_time(kPerHour);
  } else {
    interval.microseconds = 0;
    if ((fields & kDay) == 0) interval.days = 0;
    if ((fields & (kDay | kMonth)) == 0) interval.months -= interval.months % 12;
  }
  return Datum(interval);
}

absl::StatusOr<Datum> FitTime(const Type& type, Datum&& value, bool /*cut*/) {
  if (type.id != TypeId::kTimetz) return Datum(RoundSeconds(value.integer(), SecondDigits(type)));
  const auto [time, offset] = ZonedTime::Unpack(value.integer());
  return Datum(ZonedTime{RoundSeconds(time, SecondDigits(type)), offset}.Pack());
}

std::string PlainModifierText(const Type& type) { return absl::StrCat("(", type.modifier, ")"); }

std::string LengthModifierText(const Type& type) { return absl::StrCat("(", LengthMax(type), ")"); }

std::string NumericModifierText(const Type& type) {
  const NumericBounds bounds = BoundsOf(type);
  return absl::StrCat("(", bounds.precision, ",", bounds.scale, ")");
}

std::string IntervalModifierText(const Type& type) {
  std::string text;
  for (const FieldsName& name : kFieldsNames) {
    if (name.fields == IntervalFields(type)) text = std::string(name.name);
  }
  if ((type.modifier & 0xFFFF) != kFullPrecision) {
    absl::StrAppend(&text, "(", type.modifier & 0xFFFF, ")");
  }
  return text;
}

}  // namespace

const ModifierRules kStringModifiers{LengthModifier, LengthModifierText, FitText};
const ModifierRules kBitModifiers{LengthModifier, PlainModifierText, FitBits};
const ModifierRules kNumericModifiers{NumericModifier, NumericModifierText, FitNumeric};
const ModifierRules kTimeModifiers{TimeModifier, PlainModifierText, FitTime};
const ModifierRules kIntervalModifiers{IntervalModifier, IntervalModifierText, FitInterval};

absl::StatusOr<int32_t> MakeModifier(TypeId type, absl::Span<const int32_t> written) {
  if (written.empty()) return -1;
  if (const ModifierRules* const rules = RecordOf(type).modifiers)
    return rules->make(type, written);
  return SqlError(sqlstate::kSyntaxError, absl::StrCat("type modifier is not allowed for type \"",
                                                       ShortTypeName(type), "\""));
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
  const ModifierRules* const rules = RecordOf(type.id).modifiers;
  return type.modifier < 0 || rules == nullptr ? "" : rules->text(type);
}

absl::StatusOr<Datum> ApplyModifier(const Type& type, Datum value, bool cut) {
  if (type.modifier < 0 || value.is_null() || IsVector(type)) return value;
  if (type.array) {
    const Type element{.id = type.id, .modifier = type.modifier};
    return MapElements(value.array(),
                       [&](const Datum& old) { return ApplyModifier(element, old, cut); });
  }
  const ModifierRules* const rules = RecordOf(type.id).modifiers;
  if (rules == nullptr) return value;
  return rules->apply(type, std::move(value), cut);
}

}  // namespace sql
