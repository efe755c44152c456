// The settings that sessions have: what SET, SHOW and RESET know. A new one is one entry here; what it
// does is read from Settings::effects() or by its name.
#ifndef SQL_SESSION_SETTING_TABLE_H_
#define SQL_SESSION_SETTING_TABLE_H_

#include <cstddef>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "absl/types/span.h"
#include "runtime/time.h"

namespace sql {

struct SettingDefinition {
  absl::string_view name;  // As PostgreSQL spells it: "TimeZone".
  absl::string_view initial;
  absl::string_view description;
  // What was written, as the setting keeps it. Null: it cannot be set.
  absl::StatusOr<std::string> (*check)(const SettingDefinition& self,
                                       const std::vector<std::string>& values) = nullptr;
  bool reported = false;           // Clients are told of each change.
  absl::string_view choices = {};  // Of an enumeration, separated by ", ".
};

absl::Span<const SettingDefinition> SettingDefinitions();
// By its name in any case.
std::optional<size_t> FindSetting(absl::string_view name);

// How pg_settings shows a value: a quantity is a number in the setting's base unit.
struct SettingDisplay {
  std::string value;
  absl::string_view type;
  absl::string_view unit = {};
};
SettingDisplay DisplayOf(const SettingDefinition& setting, absl::string_view value);

// "10s", "500ms", "2min"; a bare number is milliseconds. None: it is not one.
std::optional<runtime::Duration> ParseDuration(absl::string_view text);
}  // namespace sql

#endif  // SQL_SESSION_SETTING_TABLE_H_
