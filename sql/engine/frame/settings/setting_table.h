// The definitions of the settings for SET, SHOW and RESET. A new setting needs one entry in the
// table. Code reads its value from Settings::effects() or by name.
#ifndef SQL_ENGINE_FRAME_SETTINGS_SETTING_TABLE_H_
#define SQL_ENGINE_FRAME_SETTINGS_SETTING_TABLE_H_

#include <cstddef>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "absl/types/span.h"
#include "runtime/base/time.h"
#include "sql/engine/plan/trees/isolation.h"

namespace sql {

struct SettingDefinition {
  absl::string_view name;  // As PostgreSQL spells it: "TimeZone".
  absl::string_view initial;
  absl::string_view description;
  // Validates the input of SET and returns the canonical value. Null for a read-only setting.
  absl::StatusOr<std::string> (*check)(const SettingDefinition& self,
                                       const std::vector<std::string>& values) = nullptr;
  bool reported = false;           // Each change is sent to the client as ParameterStatus.
  absl::string_view choices = {};  // The values of an enumeration, separated by ", ".
  double low = 0;                  // The bounds of a real number.
  double high = 0;
};

absl::Span<const SettingDefinition> SettingDefinitions();
// Returns the setting's index in SettingDefinitions(). The name is case-insensitive.
std::optional<size_t> FindSetting(absl::string_view name);

// These convert between an isolation level and its name in lower case.
std::optional<Isolation> FindIsolation(absl::string_view name);
absl::string_view IsolationName(Isolation isolation);

// How pg_settings shows a value: a quantity is a number in the setting's base unit.
struct SettingDisplay {
  std::string value;
  absl::string_view type;
  absl::string_view unit = {};
};
SettingDisplay DisplayOf(const SettingDefinition& setting, absl::string_view value);

// Returns a length of time in its usual spelling, or the error of SET.
absl::StatusOr<std::string> CheckDuration(const SettingDefinition& setting,
                                          const std::string& value);
// Parses "10s", "500ms" or "2min"; a bare number is milliseconds. Returns nullopt on bad input.
std::optional<runtime::Duration> ParseDuration(absl::string_view text);
// Converts the validated value of a memory setting, such as "4MB".
size_t MemoryBytesOf(absl::string_view value);

}  // namespace sql

#endif  // SQL_ENGINE_FRAME_SETTINGS_SETTING_TABLE_H_
