// The two settings that say how long old versions are kept. They govern the store and not a
// session, so only ALTER DATABASE changes them.
#ifndef SQL_ENGINE_FRAME_SETTINGS_HISTORY_SETTINGS_H_
#define SQL_ENGINE_FRAME_SETTINGS_HISTORY_SETTINGS_H_

#include <optional>
#include <string>
#include <string_view>

#include "absl/status/statusor.h"
#include "sql/engine/catalog/catalog.h"
#include "sql/engine/history/history_keeper.h"

namespace sql {

inline constexpr char kHistoryRetention[] = "isochron.history_retention";
inline constexpr char kHistoryHoldLimit[] = "isochron.history_hold_limit";

inline bool IsHistorySetting(std::string_view name) {
  return name == kHistoryRetention || name == kHistoryHoldLimit;
}
// Returns the value in its usual spelling, or 22023.
absl::StatusOr<std::string> CheckHistorySetting(const std::string& name, const std::string& value);
// Returns the value of the database, or else that of the initial database.
std::optional<std::string> FindHistorySetting(const Catalog& catalog, ObjectId database,
                                              std::string_view name);

// Databases share shards, so the cluster has one set of rules: the longest retention of any
// database, and the shortest limit that any sets.
HistoryRules ClusterHistoryRules(runtime::Duration default_retention, const Catalog& catalog);

}  // namespace sql

#endif  // SQL_ENGINE_FRAME_SETTINGS_HISTORY_SETTINGS_H_
