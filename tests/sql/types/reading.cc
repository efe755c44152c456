#include "tests/sql/types/reading.h"

#include <vector>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "absl/strings/strip.h"
#include "runtime/base/check.h"
#include "sql/engine/types/error.h"
#include "sql/engine/types/modifier.h"
#include "sql/engine/types/time/time_zone.h"

namespace sql {

const FormatOptions& TestOptions() {
  static const auto* const options = new FormatOptions{
      .time_zone = new TimeZone(TimeZone::Find("America/New_York").value()),
      .now = 773'164'800'000'000,  // 2024-07-01 16:00 UTC
  };
  return *options;
}

Type TypeOf(absl::string_view name) {
  const bool array = absl::ConsumeSuffix(&name, "[]");
  std::vector<int32_t> written;
  if (absl::ConsumeSuffix(&name, ")")) {
    const size_t begin = name.find('(');
    for (const absl::string_view number : absl::StrSplit(name.substr(begin + 1), ',')) {
      CHECK(absl::SimpleAtoi(number, &written.emplace_back())) << number;
    }
    name = name.substr(0, begin);
  }
  const std::optional<TypeId> id = FindType(name);
  CHECK(id) << name;
  const absl::StatusOr<int32_t> modifier = MakeModifier(*id, written);
  CHECK(modifier.ok()) << modifier.status();
  return {.id = *id, .array = array, .modifier = *modifier};
}

Datum Value(absl::string_view type, absl::string_view text) {
  absl::StatusOr<Datum> value = FromText(TypeOf(type), text, TestOptions());
  CHECK(value.ok()) << value.status();
  return *std::move(value);
}

std::string Shown(const absl::Status& error) {
  const ErrorReport report = ReportOf(error);
  return absl::StrCat(report.sqlstate, ": ", report.message, report.detail.empty() ? "" : "\n",
                      report.detail, report.hint.empty() ? "" : "\n", report.hint);
}

std::string Shown(absl::string_view type, const absl::StatusOr<Datum>& value) {
  if (!value.ok()) return Shown(value.status());
  return value->is_null() ? "NULL" : ToText(TypeOf(type), *value, TestOptions());
}

std::string Cast(absl::string_view type, absl::string_view text) {
  absl::StatusOr<Datum> value = FromText(TypeOf(type), text, TestOptions());
  if (value.ok()) value = ApplyModifier(TypeOf(type), *std::move(value), /*cut=*/true);
  return Shown(type, value);
}

}  // namespace sql
