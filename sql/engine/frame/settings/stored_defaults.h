// The defaults of settings that ALTER DATABASE and ALTER ROLE store in the catalog: their check
// when they are stored, and their use when a session starts.
#ifndef SQL_ENGINE_FRAME_SETTINGS_STORED_DEFAULTS_H_
#define SQL_ENGINE_FRAME_SETTINGS_STORED_DEFAULTS_H_

#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "sql/engine/catalog/catalog.h"
#include "sql/engine/expression/evaluate.h"
#include "sql/engine/frame/settings/settings.h"
#include "sql/engine/syntax/trees/schema_statement.h"
#include "sql/engine/types/error.h"

namespace sql {

// Checks SET SESSION AUTHORIZATION if `of_session` is set, and otherwise SET ROLE.
absl::Status CheckMayBecome(const Catalog& catalog, const std::string& from, const std::string& to,
                            bool of_session);
// Fails with 42501 if the user of the catalog's scope may not change the setting.
absl::Status RequireRightToSet(const Catalog& catalog, const std::string& name);

// Returns the name and the value to store, or the error that SET would give.
absl::StatusOr<StoredSetting> CheckStoredDefault(const SessionFacts* session,
                                                 const syntax::AlterDefaults& written);

// Gives `settings` the defaults that hold for this user in this database. Returns a warning for
// each one that the session cannot take.
std::vector<ErrorReport> ApplyStoredDefaults(const Catalog& catalog, TableId database,
                                             const std::string& user, Settings* settings);

}  // namespace sql

#endif  // SQL_ENGINE_FRAME_SETTINGS_STORED_DEFAULTS_H_
