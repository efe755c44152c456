#include "cli/import/stored_value.h"

#include <algorithm>
#include <nlohmann/json.hpp>
#include <optional>
#include <set>
#include <vector>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "absl/strings/str_split.h"
#include "runtime/base/status_macros.h"
#include "sql/engine/types/datum.h"
#include "sql/engine/types/error.h"
#include "sql/engine/types/format.h"
#include "sql/engine/types/numbers/decimal.h"

namespace cli {

namespace {

using sql::TypeId;

absl::StatusOr<sql::Datum> ParseAs(TypeId id, absl::string_view text) {
  return sql::FromText(sql::Type{id}, text, {});
}

// Whether a floating-point number still has the digits of `text`: either it is shown with them, or
// `text` is what a program prints for it when asked for that many digits.
bool KeepsDigits(TypeId id, absl::string_view text, const sql::Datum& stored) {
  const absl::StatusOr<sql::Decimal> written = sql::Decimal::FromText(text);
  if (!written.ok() || !written->is_number()) return true;
  const auto equals = [&](const std::string& other) {
    const absl::StatusOr<sql::Decimal> number = sql::Decimal::FromText(other);
    return number.ok() && *number == *written;
  };
  const int decimals = static_cast<int>(written->digits().find_last_not_of('0'));
  return equals(sql::ToText(sql::Type{id}, stored, {})) ||
         (written->Trimmed().scale() > 0 &&
          equals(absl::StrFormat("%.*e", decimals, stored.real())));
}

// A second zone is a syntax error, so a text that accepts one has none.
bool NamesZone(TypeId id, absl::string_view text) {
  return std::ranges::any_of(text, absl::ascii_isdigit) &&
         !ParseAs(id, absl::StrCat(text, " +03")).ok();
}

bool IsFinerThanMicroseconds(absl::string_view text) {
  for (size_t point = text.find('.'); point != absl::string_view::npos; point = text.find('.')) {
    text.remove_prefix(point + 1);
    const absl::string_view fraction = text.substr(0, text.find_first_not_of("0123456789"));
    if (fraction.find_first_not_of('0', 6) != absl::string_view::npos) return true;
  }
  return false;
}

bool RepeatsJsonKey(absl::string_view text) {
  using Event = nlohmann::json::parse_event_t;
  std::vector<std::set<std::string>> objects;
  bool repeats = false;
  const auto watch = [&](int /*depth*/, Event event, const nlohmann::json& parsed) {
    if (event == Event::object_start) objects.emplace_back();
    if (event == Event::object_end) objects.pop_back();
    if (event == Event::key) repeats |= !objects.back().insert(parsed.get<std::string>()).second;
    return event != Event::object_end;  // The document need not be kept.
  };
  return !nlohmann::json::parse(text.begin(), text.end(), watch, false).is_discarded() && repeats;
}

// Names the part of `text` that the input function of a type of dates or times ignores.
const char* LostPartOfTime(TypeId id, absl::string_view text) {
  if (IsFinerThanMicroseconds(text)) return "the last digits";
  if (id == TypeId::kInterval || id == TypeId::kTimestamptz) return nullptr;
  if (id == TypeId::kTime || id == TypeId::kTimetz) {
    if (absl::StrContains(text, ':') && ParseAs(TypeId::kDate, text).ok()) return "the date";
    return id == TypeId::kTime && NamesZone(id, text) ? "the time zone" : nullptr;
  }
  if (id == TypeId::kDate) {
    if (text.size() <= 10) return nullptr;  // There is room only for the date.
    const absl::StatusOr<sql::Datum> time = ParseAs(TypeId::kTime, text);
    if (absl::StrContains(text, ':') && time.ok() && time->integer() != 0) return "the time of day";
  }
  return NamesZone(id, text) ? "the time zone" : nullptr;
}

// Names the part of `text` that is missing in `stored`, or returns null.
const char* LostPart(TypeId id, absl::string_view text, const sql::Datum& stored) {
  switch (id) {
    case TypeId::kReal:
    case TypeId::kDouble:
      return KeepsDigits(id, text, stored) ? nullptr : "the last digits";
    case TypeId::kDate:
    case TypeId::kTime:
    case TypeId::kTimetz:
    case TypeId::kTimestamp:
    case TypeId::kTimestamptz:
    case TypeId::kInterval:
      return LostPartOfTime(id, text);
    case TypeId::kName:
    case TypeId::kChar:
      return sql::ToText(sql::Type{id}, stored, {}) == text ? nullptr : "the end";
    case TypeId::kJsonb:
      return RepeatsJsonKey(text) ? "a repeated key" : nullptr;
    default:
      return nullptr;
  }
}

// Returns the elements of an array, or the bounds of a range of dates or times, as written.
std::vector<std::string> PartsAsWritten(const sql::Type& type, absl::string_view text) {
  std::vector<std::string> parts;
  if (type.array) {
    const absl::StatusOr<sql::Datum> array = sql::FromText({TypeId::kText, true}, text, {});
    if (!array.ok()) return parts;
    for (const sql::Datum& element : array->array().elements) {
      if (!element.is_null()) parts.push_back(element.text());
    }
  } else if (absl::StrContains(text, ',')) {
    parts = absl::StrSplit(text, absl::ByAnyChar("[(,\")]"), absl::SkipWhitespace());
  }
  return parts;
}

std::optional<sql::Type> TypeOfParts(const sql::Type& type) {
  if (type.array) return sql::ElementTypeOf(type);
  if (type.id == TypeId::kDateRange) return sql::Type{TypeId::kDate};
  if (type.id == TypeId::kTsRange) return sql::Type{TypeId::kTimestamp};
  if (type.id == TypeId::kTstzRange) return sql::Type{TypeId::kTimestamptz};
  return std::nullopt;
}

absl::Status WouldLose(const sql::Type& type, absl::string_view part) {
  return absl::InvalidArgumentError(
      absl::StrCat("does not fit type ", sql::TypeName(type), ", which would drop ", part));
}

absl::Status TypeRefuses(const sql::Type& type, const absl::Status& error) {
  return absl::InvalidArgumentError(
      absl::StrCat("does not fit type ", sql::TypeName(type), ": ", sql::ReportOf(error).message));
}

}  // namespace

absl::StatusOr<std::string> StoredValue(const sql::Type& type, absl::string_view value) {
  // Only the server knows the names of tables and functions.
  if (sql::IsRegistered(type.id)) return std::string(value);
  const absl::StatusOr<sql::Datum> parsed = sql::FromText(type, value, {});
  if (!parsed.ok()) {
    const absl::StatusOr<sql::Decimal> number = sql::Decimal::FromText(value);
    if (sql::IsInteger(type.id) && !type.array && number.ok() && number->Trimmed().scale() > 0)
      return WouldLose(type, "the decimal places");
    return TypeRefuses(type, parsed.status());
  }
  if (const std::optional<sql::Type> part_type = TypeOfParts(type)) {
    for (const std::string& part : PartsAsWritten(type, value))
      RETURN_IF_ERROR(StoredValue(*part_type, part).status());
    return sql::ToText(type, *parsed, {});
  }
  if (const char* const part = LostPart(type.id, value, *parsed)) return WouldLose(type, part);
  if (type.modifier >= 0) {
    const absl::StatusOr<sql::Datum> fitted = sql::ApplyModifier(type, *parsed, /*cut=*/false);
    if (!fitted.ok()) return TypeRefuses(type, fitted.status());
    if (sql::Compare(type, *parsed, *fitted) != 0)
      return WouldLose(type, sql::IsText(type.id) ? "the final spaces" : "the last digits");
  }
  if (type.id == TypeId::kBoolean) return parsed->boolean() ? "true" : "false";
  // A document keeps its meaning in any layout, and only the server knows the session's zone.
  const bool zoned = type.id == TypeId::kTimestamptz || type.id == TypeId::kTimetz;
  if (type.id == TypeId::kJsonb || (zoned && !NamesZone(type.id, value))) return std::string(value);
  return sql::ToText(type, *parsed, {});
}

}  // namespace cli
