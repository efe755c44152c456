#include "sql/engine/expression/json/path_item.h"

#include <algorithm>
#include <cmath>
#include <memory>
#include <optional>
#include <string>
#include <utility>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"
#include "absl/strings/str_split.h"
#include "absl/strings/string_view.h"
#include "runtime/base/status_macros.h"
#include "sql/engine/expression/functions/formats/moment_format.h"
#include "sql/engine/expression/functions/numbers/number_functions.h"
#include "sql/engine/expression/patterns/regex.h"
#include "sql/engine/types/error.h"
#include "sql/engine/types/format.h"
#include "sql/engine/types/json/json_text.h"
#include "sql/engine/types/numbers/decimal.h"

namespace sql {
namespace {

bool IsTimeOnly(TypeId type) { return type == TypeId::kTime || type == TypeId::kTimetz; }
bool HasZone(TypeId type) { return type == TypeId::kTimestamptz || type == TypeId::kTimetz; }

absl::StatusOr<int> CompareMoments(const PathItem& a, const PathItem& b, const TimeZone* zone) {
  if (HasZone(a.moment_type) != HasZone(b.moment_type) && zone == nullptr) {
    return SqlError({.sqlstate = sqlstate::kFeatureNotSupported,
                     .message = "cannot convert value without time zone usage",
                     .hint = "Use *_tz() function for time zone support."});
  }
  const Type common{HasZone(a.moment_type) || b.moment_type == TypeId::kDate ? a.moment_type
                                                                             : b.moment_type};
  const absl::StatusOr<Datum> x = FromText(common, a.json.text(), {.time_zone = zone});
  const absl::StatusOr<Datum> y = FromText(common, b.json.text(), {.time_zone = zone});
  // A date may lie after the last timestamp.
  if (!x.ok() && a.moment_type == TypeId::kDate) return 1;
  if (!y.ok() && b.moment_type == TypeId::kDate) return -1;
  RETURN_IF_ERROR(x.status());
  RETURN_IF_ERROR(y.status());
  return Compare(common, *x, *y);
}

// Recognizes the ISO 8601 forms of dates, times and timestamps.
absl::StatusOr<PathItem> ToMomentItem(const PathItem& item) {
  const absl::Status refusal =
      SqlError("22031", absl::StrCat("datetime format is not recognized: ", JsonbText(item.json)));
  if (!item.is_string()) return refusal;
  ASSIGN_OR_RETURN(
      RegexMatcher matcher,
      RegexMatcher::Make(
          item.json.text(),
          R"(^(\d{4,}-\d\d?-\d\d?)?(?:(?:^|[ T])(\d\d?:\d\d?:\d\d?(?:\.\d+)?)([-+]\d\d?(?::\d\d)?)?)?$)",
          ""));
  ASSIGN_OR_RETURN(const bool found, matcher.Next());
  if (!found) return refusal;
  ASSIGN_OR_RETURN(const RegexMatcher::Groups groups, matcher.Captures());
  const auto& date = groups[1];
  const auto& zone = groups[3];
  const Type local{!groups[2] ? TypeId::kDate : date ? TypeId::kTimestamp : TypeId::kTime};
  const absl::StatusOr<Datum> value = FromText(local, item.json.text(), {});
  if (!value.ok()) return refusal;
  std::string text = absl::StrReplaceAll(ToText(local, *value, {}), {{" ", "T"}});
  if (zone) {
    const std::pair<std::string, std::string> offset = absl::StrSplit(zone->substr(1), ':');
    absl::StrAppend(&text, zone->substr(0, 1), offset.first.size() == 1 ? "0" : "", offset.first,
                    ":", offset.second.empty() ? "00" : offset.second);
  }
  PathItem moment = PathItem::Computed(JsonbString(text));
  moment.moment_type = !zone ? local.id : date ? TypeId::kTimestamptz : TypeId::kTimetz;
  return moment;
}

}  // namespace

PathItem PathItem::Computed(std::string bytes) {
  const auto kept = std::make_shared<const std::string>(std::move(bytes));
  return {Jsonb(*kept), kept};
}

absl::StatusOr<PathTruth> CompareItems(absl::string_view operation, const PathItem& a,
                                       const PathItem& b, const TimeZone* zone) {
  if (operation == "starts with") {
    return a.is_string() && b.is_string()
               ? PathTruth(absl::StartsWith(a.json.text(), b.json.text()))
               : std::nullopt;
  }
  if ((a.json.kind() == JsonKind::kNull) != (b.json.kind() == JsonKind::kNull))
    return operation == "!=";
  if (a.json.kind() != b.json.kind() || !a.json.is_scalar() || a.is_moment() != b.is_moment() ||
      IsTimeOnly(a.moment_type) != IsTimeOnly(b.moment_type))
    return std::nullopt;
  ASSIGN_OR_RETURN(const int order,
                   a.is_moment() ? CompareMoments(a, b, zone) : CompareJsonb(a.json, b.json));
  if (operation == "!=") return order != 0;
  return absl::StrContains(operation, order < 0 ? '<' : order > 0 ? '>' : '=');
}

absl::StatusOr<PathTruth> MatchItem(const PathItem& item, absl::string_view pattern,
                                    absl::string_view flags) {
  if (!item.is_string()) return std::nullopt;
  const auto has = [flags](char flag) { return absl::StrContains(flags, flag); };
  const char* const newlines = has('s') ? (has('m') ? "w" : "s") : (has('m') ? "n" : "p");
  ASSIGN_OR_RETURN(RegexMatcher matcher, RegexMatcher::Make(item.json.text(), pattern,
                                                            absl::StrCat(has('q') ? "q" : newlines,
                                                                         has('i') ? "i" : "")));
  ASSIGN_OR_RETURN(const bool matches, matcher.MatchesAnywhere());
  return matches;
}

absl::StatusOr<PathItem> ReadMomentItem(const PathItem& item, absl::string_view format) {
  if (!item.is_string())
    return SqlError("22031", "jsonpath item method .datetime() can only be applied to a string");
  ASSIGN_OR_RETURN(const WrittenMoment read, ReadMomentStrictly(item.json.text(), format));
  std::string text = ToText({read.type}, Datum(read.local), {});
  if (read.type == TypeId::kTimestamp) text[text.find(' ')] = 'T';
  TypeId type = read.type;
  if (read.offset) {
    const bool whole_hours = *read.offset % 3600 == 0;
    text.insert(std::min(text.find(" BC"), text.size()),
                OffsetText(*read.offset) + (whole_hours ? ":00" : ""));
    type = type == TypeId::kTime ? TypeId::kTimetz : TypeId::kTimestamptz;
  }
  PathItem moment = PathItem::Computed(JsonbString(text));
  moment.moment_type = type;
  return moment;
}

absl::StatusOr<PathItem> ApplyItemMethod(const std::string& method, const PathItem& item) {
  if (method == "datetime") return ToMomentItem(item);
  if (method == "type") {
    return PathItem::Computed(JsonbString(item.is_moment() ? TypeName({item.moment_type})
                                                           : JsonKindName(item.json.kind())));
  }
  if (method == "double" && (item.is_number() || item.is_string())) {
    const absl::StatusOr<Datum> value = FromText(kDoubleType, item.json.text(), {});
    if (value.ok() && std::isfinite(value->real())) {
      return item.is_number() ? item
                              : PathItem::Computed(JsonbNumber(Decimal::FromDouble(value->real())));
    }
  } else if (item.is_number()) {
    const Decimal number = item.json.number();
    return PathItem::Computed(JsonbNumber(method == "abs"     ? AbsoluteDecimal(number)
                                          : method == "floor" ? number.Floor()
                                                              : number.Ceiling()));
  }
  return SqlError("22036", absl::StrCat("jsonpath item method .", method,
                                        "() can only be applied to a numeric value"));
}

}  // namespace sql
