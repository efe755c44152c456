#include "sql/engine/rows/key_datum.h"

#include <algorithm>
#include <cmath>
#include <limits>
#include <optional>
#include <utility>

#include "absl/strings/string_view.h"
#include "runtime/base/check.h"
#include "runtime/base/status_macros.h"
#include "sql/engine/rows/nested_key.h"
#include "sql/engine/types/enum_value.h"
#include "sql/engine/types/internal_error.h"
#include "sql/engine/types/modifier.h"
#include "sql/engine/types/numbers/decimal.h"
#include "sql/engine/types/text/blanks.h"
#include "sql/engine/types/text/collation.h"
#include "sql/engine/types/text/folded_text.h"
#include "sql/engine/types/text/utf8.h"
#include "sql/engine/types/type_definition.h"
#include "sql/engine/types/type_record.h"

namespace sql {
namespace {

using storage::KeyBuilder;
using storage::KeyReader;
using storage::Numeric;
using storage::Ordering;

KeyForm FormOf(const Type& type) {
  if (type.array) return FormOf({type.id}) == KeyForm::kNone ? KeyForm::kNone : KeyForm::kNested;
  if (!type.collation.compares_bytes()) return KeyForm::kCollated;
  return RecordOf(type.id).order.key;
}

// --- numeric ---

Numeric ToNumeric(const Decimal& value) {
  switch (value.kind()) {
    case Decimal::Kind::kNegativeInfinity:
      return {.kind = Numeric::Kind::kNegativeInfinity};
    case Decimal::Kind::kInfinity:
      return {.kind = Numeric::Kind::kInfinity};
    case Decimal::Kind::kNaN:
      return {.kind = Numeric::Kind::kNaN};
    case Decimal::Kind::kNumber:
      break;
  }
  return {.negative = value.sign() < 0, .digits = value.digits(), .scale = value.scale()};
}

// Returns the minimum number of decimal places in a column of this type.
int ScaleMin(const Type& numeric) {
  const NumericBounds bounds = BoundsOf(numeric);
  return bounds.precision == 0 ? 0 : std::max(bounds.scale, 0);
}

absl::StatusOr<Datum> FromNumeric(const Type& type, const Numeric& value) {
  switch (value.kind) {
    case Numeric::Kind::kNegativeInfinity:
      return Datum(Decimal::OfKind(Decimal::Kind::kNegativeInfinity));
    case Numeric::Kind::kInfinity:
      return Datum(Decimal::OfKind(Decimal::Kind::kInfinity));
    case Numeric::Kind::kNaN:
      return Datum(Decimal::OfKind(Decimal::Kind::kNaN));
    case Numeric::Kind::kNumber:
      break;
  }
  const absl::StatusOr<Decimal> number =
      Decimal::FromDigits(value.negative, value.digits, value.scale);
  if (!number.ok()) return absl::DataLossError("a key holds a number beyond all bounds");
  const int scale = ScaleMin(type);
  return Datum(number->scale() < scale ? number->Rounded(scale) : *number);
}

// --- char(n): trailing blanks are insignificant ---

Datum Padded(const Type& type, std::string text) {
  text.resize(WithoutBlanks(text).size());  // A valid encoding has no trailing blanks.
  const int32_t length = LengthMax(type);
  const size_t characters = length < 0 ? 0 : CharactersOf(text);
  if (length >= 0 && characters < static_cast<size_t>(length)) {
    text.append(static_cast<size_t>(length) - characters, ' ');
  }
  return Datum(std::move(text));
}

// --- interval: a month sorts as 30 days, a day as 24 hours ---

constexpr int64_t kDayMicroseconds = int64_t{24} * 60 * 60 * 1'000'000;

struct DaysAndRest {
  int64_t days;
  int64_t microseconds;  // At least 0 and less than a day.
};

DaysAndRest Normalized(const Interval& interval) {
  int64_t days = interval.microseconds / kDayMicroseconds;
  int64_t rest = interval.microseconds % kDayMicroseconds;
  if (rest < 0) {
    rest += kDayMicroseconds;
    --days;
  }
  return {int64_t{interval.months} * 30 + interval.days + days, rest};
}

absl::StatusOr<Datum> TakeInterval(Ordering ordering, KeyReader* key) {
  ASSIGN_OR_RETURN(const std::optional<int64_t> days, key->ReadInt64(ordering));
  if (!days) return Datum();
  ASSIGN_OR_RETURN(const std::optional<int64_t> rest, key->ReadInt64(ordering));
  if (!rest) return absl::DataLossError("a key holds half an interval");
  // The days exceed int32 only if the interval had months. The row's value then has the original.
  const auto clamped = static_cast<int32_t>(std::clamp<int64_t>(
      *days, std::numeric_limits<int32_t>::min(), std::numeric_limits<int32_t>::max()));
  return Datum(Interval{.days = clamped, .microseconds = *rest});
}

template <typename T>
absl::StatusOr<Datum> DatumOf(absl::StatusOr<std::optional<T>> value) {
  if (!value.ok()) return std::move(value).status();
  return *value ? Datum(**std::move(value)) : Datum();
}

}  // namespace

bool IsKeyType(const Type& type) {
  return !AnyNestedType(type, [](const Type& part) {
    return FormOf(part) == KeyForm::kNone || (part.id == TypeId::kRecord && IdentityOf(part) == 0);
  });
}

void AppendToKey(const Type& type, SortOrder order, const Datum& value, KeyBuilder* key) {
  const Ordering ordering = OrderingOf(order);
  if (value.is_null()) {
    key->AppendBool(std::nullopt, ordering);  // Null is encoded alike for all types.
    return;
  }
  switch (FormOf(type)) {
    case KeyForm::kBool:
      key->AppendBool(value.boolean(), ordering);
      return;
    case KeyForm::kInteger:
      key->AppendInt64(value.integer(), ordering);
      return;
    case KeyForm::kDouble:
      key->AppendDouble(value.real(), ordering);
      return;
    case KeyForm::kNumeric:
      key->AppendNumeric(ToNumeric(value.decimal()), ordering);
      return;
    case KeyForm::kText:
      key->AppendText(value.text(), ordering);
      return;
    case KeyForm::kBlankPadded:
      key->AppendText(WithoutBlanks(value.text()), ordering);
      return;
    case KeyForm::kFolded:
      key->AppendText(FoldedText(value.text()), ordering);
      return;
    case KeyForm::kCollated:
      key->AppendText(type.collation->KeyOf(ComparedText(type.id, value.text())), ordering);
      return;
    case KeyForm::kUuid:
      key->AppendUuid(value.uuid(), ordering);
      return;
    case KeyForm::kInterval: {
      const DaysAndRest interval = Normalized(value.interval());
      key->AppendInt64(interval.days, ordering).AppendInt64(interval.microseconds, ordering);
      return;
    }
    case KeyForm::kEnum:
      key->AppendText(EnumKeyOf(value), ordering);
      return;
    case KeyForm::kNested:
      key->AppendText(EncodeNestedKey(type, value), ordering);
      return;
    case KeyForm::kOwn:
      key->AppendText(RecordOf(type.id).order.to_key(type, value), ordering);
      return;
    case KeyForm::kNone:
      break;
  }
  BrokenInvariant("a value has a type that keys cannot store");
}

absl::StatusOr<Datum> TakeFromKey(const Type& type, SortOrder order, KeyReader* key) {
  const Ordering ordering = OrderingOf(order);
  switch (FormOf(type)) {
    case KeyForm::kBool:
      return DatumOf(key->ReadBool(ordering));
    case KeyForm::kInteger:
      return DatumOf(key->ReadInt64(ordering));
    case KeyForm::kDouble:
      return DatumOf(key->ReadDouble(ordering));
    case KeyForm::kNumeric: {
      ASSIGN_OR_RETURN(const std::optional<Numeric> value, key->ReadNumeric(ordering));
      if (!value) return Datum();
      return FromNumeric(type, *value);
    }
    case KeyForm::kText:
    case KeyForm::kFolded:
      return DatumOf(key->ReadText(ordering));
    case KeyForm::kBlankPadded: {
      ASSIGN_OR_RETURN(std::optional<std::string> value, key->ReadText(ordering));
      if (!value) return Datum();
      return Padded(type, *std::move(value));
    }
    case KeyForm::kCollated: {
      ASSIGN_OR_RETURN(const std::optional<std::string> bytes, key->ReadText(ordering));
      return bytes ? Datum(std::string(Collation::TextOfKey(*bytes))) : Datum();
    }
    case KeyForm::kUuid:
      return DatumOf(key->ReadUuid(ordering));
    case KeyForm::kInterval:
      return TakeInterval(ordering, key);
    case KeyForm::kEnum:
    case KeyForm::kOwn:
    case KeyForm::kNested: {
      ASSIGN_OR_RETURN(const std::optional<std::string> bytes, key->ReadText(ordering));
      if (!bytes) return Datum();
      if (FormOf(type) == KeyForm::kOwn) return RecordOf(type.id).order.from_key(type, *bytes);
      return FormOf(type) == KeyForm::kEnum ? EnumOfKey(type, *bytes)
                                            : DecodeNestedKey(type, *bytes);
    }
    case KeyForm::kNone:
      break;
  }
  CHECK(false) << "no key has values of type " << type;
}

absl::Status SkipInKey(const Type& type, SortOrder order, KeyReader* key) {
  const KeyForm form = FormOf(type);
  const absl::string_view rest = key->rest();
  // A text that is not null starts with the byte 2, and most have no zero but that of their end.
  if (form >= KeyForm::kText && form <= KeyForm::kCollated && !rest.empty() && rest[0] == 2) {
    const absl::string_view end = order.descending ? "\xff\xfe" : absl::string_view("\0\1", 2);
    const size_t at = rest.find(end[0], 1);
    if (at < rest.size() - 1 && rest[at + 1] == end[1]) {
      *key = KeyReader(rest.substr(at + end.size()));
      return absl::OkStatus();
    }
  }
  return TakeFromKey(type, order, key).status();
}

bool KeyHasAll(const Type& type, const Datum& value) {
  if (value.is_null()) return true;
  switch (FormOf(type)) {
    case KeyForm::kDouble:
      return value.real() != 0 || !std::signbit(value.real());
    case KeyForm::kNumeric: {
      const Decimal& number = value.decimal();
      return !number.is_number() ||
             number.scale() == std::max(number.Trimmed().scale(), ScaleMin(type));
    }
    case KeyForm::kBlankPadded: {
      const absl::string_view text = value.text();
      const int32_t length = LengthMax(type);
      return length < 0 ? WithoutBlanks(text).size() == text.size()
                        : CharactersOf(text) == static_cast<size_t>(length);
    }
    case KeyForm::kInterval: {
      const DaysAndRest normal = Normalized(value.interval());
      return value.interval() == Interval{.days = static_cast<int32_t>(normal.days),
                                          .microseconds = normal.microseconds};
    }
    case KeyForm::kFolded:
      return FoldedText(value.text()) == value.text();
    case KeyForm::kCollated:
      return type.collation->spec().deterministic && FormOf({type.id}) == KeyForm::kText;
    case KeyForm::kNested:
    case KeyForm::kOwn:
      return false;
    default:
      return true;
  }
}

}  // namespace sql
