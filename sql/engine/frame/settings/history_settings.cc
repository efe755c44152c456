#include "sql/engine/frame/settings/history_settings.h"

#include <algorithm>

#include "absl/strings/str_cat.h"
#include "runtime/base/status_macros.h"
#include "sql/engine/frame/settings/setting_table.h"
#include "sql/engine/types/error.h"

namespace sql {

absl::StatusOr<std::string> CheckHistorySetting(const std::string& name, const std::string& value) {
  // Other lengths of time default to milliseconds. Here that mistake would destroy history.
  const bool has_unit = value.find_first_of("dhms") != value.npos;
  ASSIGN_OR_RETURN(std::string checked,
                   CheckDuration(SettingDefinitions()[*FindSetting(name)], value));
  if (has_unit && ParseDuration(checked) >= txn::HistoryBound::kRetentionMin) return checked;
  return SqlError(sqlstate::kInvalidParameter,
                  absl::StrCat(name, " must have a unit and be at least 1s, such as '6h'"));
}

std::optional<std::string> FindHistorySetting(const Catalog& catalog, ObjectId database,
                                              std::string_view name) {
  for (const ObjectId id : {database, kInitialDatabase}) {
    const DatabaseDefinition* const keeper = catalog.FindDatabase(id);
    if (keeper == nullptr) continue;
    const auto found = std::ranges::find(keeper->settings, name, &StoredSetting::name);
    if (found != keeper->settings.end()) return found->value;
  }
  return std::nullopt;
}

HistoryRules ClusterHistoryRules(runtime::Duration default_retention, const Catalog& catalog) {
  runtime::Duration retention = txn::HistoryBound::kRetentionMin;
  std::optional<runtime::Duration> limit;
  for (const DatabaseDefinition* const database : catalog.databases()) {
    const auto length_of = [&](std::string_view name) {
      return ParseDuration(FindHistorySetting(catalog, database->id, name).value_or(""));
    };
    retention = std::max(retention, length_of(kHistoryRetention).value_or(default_retention));
    if (const auto own = length_of(kHistoryHoldLimit); own && (!limit || own < limit)) limit = own;
  }
  if (!limit) limit = ParseDuration(SettingDefinitions()[*FindSetting(kHistoryHoldLimit)].initial);
  return {.retention = retention, .hold_limit = *limit};
}

}  // namespace sql
