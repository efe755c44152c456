// The settings that a role may change only with the privilege SET on them.
#ifndef SQL_ENGINE_CATALOG_RIGHTS_GUARDED_SETTINGS_H_
#define SQL_ENGINE_CATALOG_RIGHTS_GUARDED_SETTINGS_H_

#include <string>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/string_view.h"
#include "sql/engine/catalog/rights/privileges.h"
#include "sql/engine/catalog/rights/rights.h"

namespace sql {

// A role may lower this in its session. It may not change the value that is stored for itself.
inline constexpr char kPrioritySetting[] = "isochron.priority";

// Only a database has this one (sql/engine/frame/transaction/transaction_ids.h). It needs level 3.
inline constexpr char kTrackingSetting[] = "isochron.track_transactions";

// With these, a role could hide its statements from the node's log, or flood it.
inline bool IsStatementLogSetting(absl::string_view name) {
  return absl::EqualsIgnoreCase(name, "log_statement") ||
         absl::EqualsIgnoreCase(name, "log_min_duration_statement");
}

// session_replication_role turns off foreign keys and triggers.
inline bool IsGuardedSetting(absl::string_view name) {
  return IsStatementLogSetting(name) || absl::EqualsIgnoreCase(name, "session_replication_role");
}

// Whether the user of the catalog's scope may change the setting.
inline bool MayChangeSetting(const Catalog& catalog, absl::string_view name) {
  if (!IsGuardedSetting(name)) return true;
  const std::string lower = absl::AsciiStrToLower(name);
  return (Rights(catalog).On(BuiltInSecurable(catalog, AclKind::kParameter, lower)) &
          privilege::kSet) != 0;
}

}  // namespace sql

#endif  // SQL_ENGINE_CATALOG_RIGHTS_GUARDED_SETTINGS_H_
