// Implements ApplyModifier() from format.h.
#include <utility>

#include "absl/strings/str_cat.h"
#include "runtime/status_macros.h"
#include "sql/types/containers/array_shape.h"
#include "sql/types/error.h"
#include "sql/types/format.h"
#include "sql/types/modifier.h"
#include "sql/types/numbers/decimal.h"
#include "sql/types/text/utf8.h"
#include "sql/types/time/calendar.h"
#include "sql/types/time/datetime.h"
#include "sql/types/time/zoned_time.h"

namespace sql {
namespace {

absl::StatusOr<Datum> FitText(const Type& type, Datum value, bool cut) {
  const std::string& text = value.text();
  const auto length_max = static_cast<size_t>(LengthMax(type));
  // A character takes at least one byte, so the characters rarely need counting.
  const bool is_padded = type.id == TypeId::kBpchar;
  if (text.size() <= length_max && !is_padded) return value;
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
  if (characters >= length_max) return value;
  std::string padded(text.size() + length_max - characters, ' ');
  text.copy(padded.data(), text.size());
  return Datum(std::move(padded));
}

absl::StatusOr<Datum> FitNumeric(const Type& type, Datum value) {
  const NumericBounds bounds = BoundsOf(type);
  const Decimal& number = value.decimal();
  const auto refuse = [&](absl::string_view problem) {
    return SqlError(ErrorReport{.sqlstate = sqlstate::kNumberOutOfRange,
                                .message = "numeric field overflow",
                                .detail = absl::StrCat("A field with precision ", bounds.precision,
                                                       ", scale ", bounds.scale, " ", problem)});
  };
  if (number.kind() == Decimal::Kind::kNaN) return value;
  if (!number.is_number()) return refuse("cannot hold an infinite value.");
  if (std::optional<int64_t> rest = number.Unscaled(); rest && number.scale() == bounds.scale) {
    for (int digits = 0; digits < bounds.precision && *rest != 0; ++digits) *rest /= 10;
    if (*rest == 0) return value;
  }
  Decimal rounded = number.Rounded(bounds.scale);
  const int whole_digits_max = bounds.precision - bounds.scale;
  const int whole_digits = static_cast<int>(rounded.digits().size()) - rounded.scale();
  if (rounded.sign() != 0 && whole_digits > whole_digits_max) {
    return refuse(absl::StrCat("must round to an absolute value less than ",
                               whole_digits_max == 0 ? "1" : absl::StrCat("10^", whole_digits_max),
                               "."));
  }
  if (bounds.scale == number.scale()) return value;
  return Datum(std::move(rounded));
}

absl::StatusOr<Datum> FitBits(const Type& type, std::string bits, bool cut) {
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

Interval FitInterval(const Type& type, Interval interval) {
  using namespace interval_fields;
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
  return interval;
}

}  // namespace

absl::StatusOr<Datum> ApplyModifier(const Type& type, Datum value, bool cut) {
  if (type.modifier < 0 || value.is_null() || IsVector(type)) return value;
  if (type.array) {
    const Type element{.id = type.id, .modifier = type.modifier};
    return MapElements(value.array(),
                       [&](const Datum& old) { return ApplyModifier(element, old, cut); });
  }
  switch (type.id) {
    case TypeId::kVarchar:
    case TypeId::kBpchar:
      return FitText(type, std::move(value), cut);
    case TypeId::kNumeric:
      return FitNumeric(type, std::move(value));
    case TypeId::kTime:
    case TypeId::kTimestamp:
    case TypeId::kTimestamptz:
      return Datum(RoundSeconds(value.integer(), SecondDigits(type)));
    case TypeId::kTimetz: {
      const auto [time, offset] = ZonedTime::Unpack(value.integer());
      return Datum(ZonedTime{RoundSeconds(time, SecondDigits(type)), offset}.Pack());
    }
    case TypeId::kBit:
    case TypeId::kVarbit:
      return FitBits(type, value.text(), cut);
    case TypeId::kInterval:
      return Datum(FitInterval(type, value.interval()));
    default:
      return value;
  }
}

}  // namespace sql
