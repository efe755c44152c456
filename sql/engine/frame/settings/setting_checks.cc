#include "sql/engine/frame/settings/setting_checks.h"

#include <algorithm>
#include <cmath>
#include <cstdint>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_split.h"
#include "absl/strings/strip.h"
#include "runtime/base/status_macros.h"
#include "sql/engine/catalog/objects/text_search.h"
#include "sql/engine/expression/functions/texts/identifier.h"
#include "sql/engine/expression/registered.h"
#include "sql/engine/frame/settings/exact_time.h"
#include "sql/engine/frame/settings/search_path.h"
#include "sql/engine/plan/rewrites.h"
#include "sql/engine/types/error.h"
#include "sql/engine/types/format.h"
#include "sql/engine/types/time/time_zone.h"
#include "txn/gateway/shortcuts.h"

namespace sql {
namespace {

using setting_checks::Checked;
using setting_checks::Values;

absl::Status Invalid(const SettingDefinition& setting, absl::string_view value,
                     absl::string_view hint = {}) {
  return SqlError({.sqlstate = sqlstate::kInvalidParameter,
                   .message = absl::StrCat("invalid value for parameter \"", setting.name, "\": \"",
                                           value, "\""),
                   .hint = std::string(hint)});
}

Checked One(const SettingDefinition& setting, const Values& values) {
  if (values.size() == 1) return values.front();
  return SqlError(sqlstate::kInvalidParameter,
                  absl::StrCat("SET ", setting.name, " takes only one argument"));
}

// A setting that is a whole number of a base unit, and is shown in the largest unit that fits.
struct Scale {
  absl::string_view name;
  double size;  // The unit's size as a multiple of the base unit.
};
constexpr Scale kTimeScales[] = {{"d", 864e5}, {"h", 36e5}, {"min", 6e4},
                                 {"s", 1e3},   {"ms", 1},   {"us", 1e-3}};
constexpr Scale kMemoryScales[] = {
    {"TB", 1 << 30}, {"GB", 1 << 20}, {"MB", 1 << 10}, {"kB", 1}, {"B", 1.0 / 1024}};

std::optional<double> ParseQuantity(absl::string_view text, absl::Span<const Scale> scales) {
  text = absl::StripAsciiWhitespace(text);
  const size_t digits = std::min(text.size(), text.find_first_not_of("+-0123456789.e"));
  double number = 0;
  if (!absl::SimpleAtod(text.substr(0, digits), &number)) return std::nullopt;
  const absl::string_view unit = absl::StripLeadingAsciiWhitespace(text.substr(digits));
  if (unit.empty()) return number;
  for (const Scale& scale : scales) {
    if (unit == scale.name) return number * scale.size;
  }
  return std::nullopt;
}

Checked Quantity(const SettingDefinition& setting, const Values& values,
                 absl::Span<const Scale> scales) {
  constexpr double kQuantityMax = 3e12;  // As milliseconds, about a hundred years.
  ASSIGN_OR_RETURN(const std::string value, One(setting, values));
  const std::optional<double> number = ParseQuantity(value, scales);
  if (number.has_value() && !std::isnan(*number)) {
    if (*number < 0) return Invalid(setting, value, "The value must not be negative.");
    if (*number > kQuantityMax) return Invalid(setting, value, "The value is too large.");
    if (*number == 0) return "0";
    // A short timeout must not be rounded to 0, which turns it off.
    const double whole = std::max(1.0, std::rint(*number));
    for (const Scale& scale : scales) {
      if (std::fmod(whole, scale.size) != 0) continue;
      return absl::StrCat(static_cast<int64_t>(whole / scale.size), scale.name);
    }
  }
  std::vector<absl::string_view> units;
  for (const Scale& scale : scales) units.push_back(scale.name);
  return Invalid(
      setting, value,
      absl::StrCat("Valid units for this parameter are ", absl::StrJoin(units, ", "), "."));
}

// In the order of enum Isolation.
constexpr absl::string_view kIsolationNames[] = {"serializable", "repeatable read",
                                                 "read committed", "read uncommitted"};

}  // namespace

namespace setting_checks {

Checked Text(const SettingDefinition& setting, const Values& values) {
  return One(setting, values);
}

Checked SchemaList(const SettingDefinition& setting, const Values& values) {
  std::string value = absl::StrJoin(values, ", ");
  if (ParseSearchPath(value).has_value()) return value;
  return Invalid(setting, value, "List syntax is invalid.");
}

Checked Boolean(const SettingDefinition& setting, const Values& values) {
  ASSIGN_OR_RETURN(std::string value, One(setting, values));
  absl::AsciiStrToLower(&value);
  for (const absl::string_view on : {"on", "true", "yes", "1", "t", "y"}) {
    if (value == on) return "on";
  }
  for (const absl::string_view off : {"off", "false", "no", "0", "f", "n"}) {
    if (value == off) return "off";
  }
  return SqlError(sqlstate::kInvalidParameter,
                  absl::StrCat("parameter \"", setting.name, "\" requires a Boolean value"));
}

Checked Fixed(const SettingDefinition& setting, const Values& values) {
  ASSIGN_OR_RETURN(const std::string value, One(setting, values));
  if (absl::EqualsIgnoreCase(value, setting.initial)) return std::string(setting.initial);
  return NotSupported(
      absl::StrCat("SET ", setting.name, " to a value other than ", setting.initial));
}

Checked FixedBoolean(const SettingDefinition& setting, const Values& values) {
  ASSIGN_OR_RETURN(const std::string value, Boolean(setting, values));
  return Fixed(setting, {value});
}

Checked IntegerBetween(const SettingDefinition& setting, const Values& values, int64_t low,
                       int64_t high) {
  ASSIGN_OR_RETURN(const std::string value, One(setting, values));
  int64_t number = 0;
  if (!absl::SimpleAtoi(value, &number)) return Invalid(setting, value);
  if (number >= low && number <= high) return absl::StrCat(number);
  return SqlError(sqlstate::kInvalidParameter,
                  absl::StrCat(number, " is outside the valid range for parameter \"", setting.name,
                               "\" (", low, " .. ", high, ")"));
}

Checked Real(const SettingDefinition& setting, const Values& values) {
  ASSIGN_OR_RETURN(const std::string value, One(setting, values));
  double number = 0;
  if (!absl::SimpleAtod(value, &number) || std::isnan(number)) return Invalid(setting, value);
  if (number >= setting.low && number <= setting.high) return absl::StrCat(number);
  return SqlError(sqlstate::kInvalidParameter,
                  absl::StrCat(number, " is outside the valid range for parameter \"", setting.name,
                               "\" (", setting.low, " .. ", setting.high, ")"));
}

Checked Time(const SettingDefinition& setting, const Values& values) {
  return Quantity(setting, values, kTimeScales);
}

Checked Seconds(const SettingDefinition& setting, const Values& values) {
  ASSIGN_OR_RETURN(std::string value, One(setting, values));
  if (double bare = 0; absl::SimpleAtod(value, &bare)) value += "s";
  ASSIGN_OR_RETURN(value, Time(setting, {value}));
  const double milliseconds = ParseQuantity(value, kTimeScales).value_or(0);
  return absl::StrCat(static_cast<int64_t>(std::ceil(milliseconds / 1000)));
}

Checked Memory(const SettingDefinition& setting, const Values& values) {
  return Quantity(setting, values, kMemoryScales);
}

Checked Pages(const SettingDefinition& setting, const Values& values) {
  ASSIGN_OR_RETURN(const std::string value, One(setting, values));
  int pages = 0;
  return Memory(setting,
                {absl::SimpleAtoi(value, &pages) ? absl::StrCat(int64_t{pages} * 8) : value});
}

Checked Zone(const SettingDefinition& setting, const Values& values) {
  ASSIGN_OR_RETURN(const std::string value, One(setting, values));
  absl::string_view offset = value;
  if (absl::ConsumePrefix(&offset, "INTERVAL '") && absl::ConsumeSuffix(&offset, "'")) {
    ASSIGN_OR_RETURN(const Datum read, FromText({TypeId::kInterval}, offset, {}));
    const Interval& interval = read.interval();
    const int64_t seconds = interval.microseconds / 1'000'000;
    if (interval.months != 0 || interval.days != 0 || std::abs(seconds) / 3600 >= 24) {
      return Invalid(setting, value, "The offset has to be less than a day.");
    }
    return TimeZone::OfOffset(static_cast<int>(seconds)).name();
  }
  const absl::StatusOr<TimeZone> zone = TimeZone::FromSetting(value);
  if (!zone.ok()) return Invalid(setting, value);
  return zone->name();
}

Checked Encoding(const SettingDefinition& setting, const Values& values) {
  ASSIGN_OR_RETURN(const std::string value, One(setting, values));
  std::string plain;
  for (const char c : value) {
    if (absl::ascii_isalnum(static_cast<unsigned char>(c))) plain += absl::ascii_tolower(c);
  }
  if (plain == "utf8" || plain == "unicode") return "UTF8";
  // It asks for no conversion, so the texts are still UTF-8.
  if (plain == "sqlascii") return "SQL_ASCII";
  return NotSupported(absl::StrCat("the encoding ", value, " of clients"));
}

Checked DateStyle(const SettingDefinition& setting, const Values& values) {
  const std::string value = absl::StrJoin(values, ", ");
  std::string order;
  bool resets = false;
  for (const absl::string_view part : absl::StrSplit(value, ',')) {
    std::string word = absl::AsciiStrToUpper(absl::StripAsciiWhitespace(part));
    if (word == "SQL" || word == "GERMAN" || absl::StartsWith(word, "POSTGRES")) {
      return NotSupported(absl::StrCat("the date style ", value));
    }
    resets |= word == "DEFAULT";
    if (word == "ISO" || word == "DEFAULT") continue;
    if (absl::StartsWith(word, "EURO")) word = "DMY";
    if (word == "US" || absl::StartsWith(word, "NONEURO")) word = "MDY";
    if ((word != "MDY" && word != "DMY" && word != "YMD") || (!order.empty() && word != order)) {
      return Invalid(setting, value, "Name one order of MDY, DMY and YMD.");
    }
    order = word;
  }
  if (!order.empty()) return absl::StrCat("ISO, ", order);
  return resets ? "DEFAULT" : "ISO";
}

Checked IsolationLevel(const SettingDefinition& setting, const Values& values) {
  ASSIGN_OR_RETURN(std::string value, One(setting, values));
  absl::AsciiStrToLower(&value);
  if (!FindIsolation(value).has_value()) return Invalid(setting, value);
  return value;
}

Checked Choice(const SettingDefinition& setting, const Values& values) {
  ASSIGN_OR_RETURN(const std::string value, One(setting, values));
  std::string word = Boolean(setting, values).value_or(absl::AsciiStrToLower(value));
  for (const absl::string_view choice : absl::StrSplit(setting.choices, ", ")) {
    if (word == choice) return word;
  }
  return Invalid(setting, value, absl::StrCat("Available values: ", setting.choices, "."));
}

Checked MessageLevel(const SettingDefinition& setting, const Values& values) {
  ASSIGN_OR_RETURN(std::string value, One(setting, values));
  absl::AsciiStrToLower(&value);
  if (value == "fatal" || value == "panic") return "error";
  if (value == "debug") return "debug2";
  if (value == "info") return value;
  return Choice(setting, values);
}

Checked SearchConfigurationName(const SettingDefinition& setting, const Values& values) {
  ASSIGN_OR_RETURN(std::string value, One(setting, values));
  if (!SplitIdentifiers(value).ok()) return Invalid(setting, value);
  const absl::StatusOr<int64_t> oid = ReadSearchName(TypeId::kRegconfig, value, nullptr);
  const Object* const built_in = FindSearchObject(nullptr, oid.value_or(0));
  return built_in != nullptr ? "pg_catalog." + built_in->name : value;
}

Checked Tablespace(const SettingDefinition& setting, const Values& values) {
  ASSIGN_OR_RETURN(std::string value, One(setting, values));
  if (value.empty() || value == "pg_default") return value;
  return Invalid(setting, value, "The only tablespace is pg_default.");
}

Checked Staleness(const SettingDefinition& setting, const Values& values) {
  if (values.size() == 1 && values.front().empty()) return "";
  RETURN_IF_ERROR(Time(setting, values).status());
  return values.front();
}

Checked PastTimestamp(const SettingDefinition& setting, const Values& values) {
  ASSIGN_OR_RETURN(std::string value, One(setting, values));
  if (value.empty()) return value;
  RETURN_IF_ERROR(ParseExactTime(value).status());
  return value;
}

Checked RewriteList(const SettingDefinition& setting, const Values& values) {
  std::string value = absl::StrJoin(values, ", ");
  if (RewriteSet::Parse(value).has_value()) return value;
  std::vector<std::string> names;
  for (const RewriteName& rewrite : RewriteNames()) names.emplace_back(rewrite.name);
  return Invalid(setting, value,
                 absl::StrCat("Available values: ", absl::StrJoin(names, ", "), "."));
}

Checked ShortcutList(const SettingDefinition& setting, const Values& values) {
  std::string value = absl::StrJoin(values, ", ");
  if (txn::ShortcutSet::Parse(value).has_value()) return value;
  const std::vector<std::string> names(txn::kShortcutNames.begin(), txn::kShortcutNames.end());
  return Invalid(setting, value,
                 absl::StrCat("Available values: all, ", absl::StrJoin(names, ", "), "."));
}

Checked TimeOrOff(const SettingDefinition& setting, const Values& values) {
  return values == Values{"-1"} ? Checked("-1") : Time(setting, values);
}

}  // namespace setting_checks

std::optional<Isolation> FindIsolation(absl::string_view name) {
  for (size_t i = 0; i < std::size(kIsolationNames); ++i) {
    if (kIsolationNames[i] == name) return static_cast<Isolation>(i);
  }
  return std::nullopt;
}

absl::string_view IsolationName(Isolation isolation) {
  return kIsolationNames[static_cast<size_t>(isolation)];
}

SettingDisplay DisplayOf(const SettingDefinition& setting, absl::string_view value) {
  const auto count = [value](absl::Span<const Scale> scales) {
    return absl::StrCat(static_cast<int64_t>(ParseQuantity(value, scales).value_or(0)));
  };
  if (setting.check == setting_checks::Time) return {count(kTimeScales), "integer", "ms"};
  if (setting.check == setting_checks::Seconds) return {std::string(value), "integer", "s"};
  if (setting.check == setting_checks::Memory) return {count(kMemoryScales), "integer", "kB"};
  if (setting.name == "temp_file_limit") return {std::string(value), "integer", "kB"};
  if (absl::EndsWith(setting.name, "_wal_size"))
    return {absl::StrCat(MemoryBytesOf(value) >> 20), "integer", "MB"};
  if (setting.check == setting_checks::Pages || absl::EndsWith(setting.name, "_buffers")) {
    return {absl::StrCat(MemoryBytesOf(value) >> 13), "integer", "8kB"};
  }
  if (setting.check == setting_checks::Real) return {std::string(value), "real"};
  if (!setting.choices.empty()) return {std::string(value), "enum"};
  if (setting.initial == "on" || setting.initial == "off") return {std::string(value), "bool"};
  if (absl::StartsWith(setting.initial, "0.")) return {std::string(value), "real"};
  int number = 0;
  return {std::string(value), absl::SimpleAtoi(setting.initial, &number) ? "integer" : "string"};
}

absl::StatusOr<std::string> CheckDuration(const SettingDefinition& setting,
                                          const std::string& value) {
  return setting_checks::Time(setting, {value});
}

std::optional<runtime::Duration> ParseDuration(absl::string_view text) {
  const std::optional<double> milliseconds = ParseQuantity(text, kTimeScales);
  // Durations are limited to about a hundred years.
  if (!milliseconds.has_value() || !(std::abs(*milliseconds) < 3.2e12)) return std::nullopt;
  return runtime::Duration(std::llround(*milliseconds * 1e6));
}

size_t MemoryBytesOf(absl::string_view value) {
  return static_cast<size_t>(ParseQuantity(value, kMemoryScales).value_or(0)) << 10;
}

}  // namespace sql
