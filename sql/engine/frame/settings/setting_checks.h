// The functions for SettingDefinition::check. Each validates the input of SET for one kind of
// setting, and returns the value in its canonical spelling.
#ifndef SQL_ENGINE_FRAME_SETTINGS_SETTING_CHECKS_H_
#define SQL_ENGINE_FRAME_SETTINGS_SETTING_CHECKS_H_

#include <cstdint>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "sql/engine/frame/settings/setting_table.h"

namespace sql::setting_checks {

using Checked = absl::StatusOr<std::string>;
using Values = std::vector<std::string>;

// Accepts any text.
Checked Text(const SettingDefinition& setting, const Values& values);
Checked SchemaList(const SettingDefinition& setting, const Values& values);
Checked Boolean(const SettingDefinition& setting, const Values& values);
// Accepts only the setting's initial value.
Checked Fixed(const SettingDefinition& setting, const Values& values);
Checked FixedBoolean(const SettingDefinition& setting, const Values& values);
Checked IntegerBetween(const SettingDefinition& setting, const Values& values, int64_t low,
                       int64_t high);
Checked Real(const SettingDefinition& setting, const Values& values);
Checked Time(const SettingDefinition& setting, const Values& values);
// A time whose base unit is the second. It is shown without a unit.
Checked Seconds(const SettingDefinition& setting, const Values& values);
Checked Memory(const SettingDefinition& setting, const Values& values);
// A size whose base unit is PostgreSQL's page of 8 kB.
Checked Pages(const SettingDefinition& setting, const Values& values);
Checked Zone(const SettingDefinition& setting, const Values& values);
Checked Encoding(const SettingDefinition& setting, const Values& values);
// Output is always ISO 8601. Returns "ISO" or "DEFAULT" if the values name no order for input: the
// order then stays, or is reset.
Checked DateStyle(const SettingDefinition& setting, const Values& values);
Checked IsolationLevel(const SettingDefinition& setting, const Values& values);
Checked Choice(const SettingDefinition& setting, const Values& values);
// PostgreSQL takes some levels that it does not list.
Checked MessageLevel(const SettingDefinition& setting, const Values& values);
// The name of a built-in configuration gets its schema. Any other is looked up when it is used.
Checked SearchConfigurationName(const SettingDefinition& setting, const Values& values);
Checked Tablespace(const SettingDefinition& setting, const Values& values);
Checked Staleness(const SettingDefinition& setting, const Values& values);
Checked PastTimestamp(const SettingDefinition& setting, const Values& values);
Checked RewriteList(const SettingDefinition& setting, const Values& values);
Checked ShortcutList(const SettingDefinition& setting, const Values& values);
// A time that -1 turns off.
Checked TimeOrOff(const SettingDefinition& setting, const Values& values);

template <int64_t kLow, int64_t kHigh>
Checked Integer(const SettingDefinition& setting, const Values& values) {
  return IntegerBetween(setting, values, kLow, kHigh);
}

}  // namespace sql::setting_checks

#endif  // SQL_ENGINE_FRAME_SETTINGS_SETTING_CHECKS_H_
