// Finds the transactions that changed a table, from the stored versions of its rows and definition.
// It needs a cluster of level 2.
#ifndef SQL_SERVICES_FLASHBACK_TABLE_HISTORY_H_
#define SQL_SERVICES_FLASHBACK_TABLE_HISTORY_H_

#include <cstdint>
#include <map>
#include <optional>
#include <string>

#include "absl/status/statusor.h"
#include "runtime/tasks/task.h"
#include "sql/engine/frame/frame.h"

namespace sql::flashback {

// The name of a table in the session's database. The table need not exist any more.
struct TableName {
  std::string schema;  // Empty for the search path.
  std::string name;
};

// What one transaction did to a table.
struct TableEvent {
  int64_t inserted = 0;
  int64_t updated = 0;
  int64_t deleted = 0;
  const char* definition = "";  // Such as "dropped".
};
using TableEvents = std::map<runtime::Timestamp, TableEvent>;

// Covers all tables that had the name. Without `since`, it goes back as far as versions are kept.
runtime::Task<absl::StatusOr<TableEvents>> ReadTableHistory(Frame* frame, TableName name,
                                                            std::optional<runtime::Timestamp> since,
                                                            runtime::Timestamp until);

// Returns the timestamp of the last transaction that dropped a table of this name, or 42P01.
runtime::Task<absl::StatusOr<runtime::Timestamp>> FindLastDrop(Frame* frame, TableName name);

}  // namespace sql::flashback

#endif  // SQL_SERVICES_FLASHBACK_TABLE_HISTORY_H_
