// EventCollector: puts the marks of a window together to messages and passing rows (CS-EVENT).
//
// A writer records each row that it has written and then removed. That may also be an old row which
// it has only updated. The collector drops such an event, because the version at the row's key
// shows that the key had a row before.
//
// Order:  the versions may come in any order.
// Memory: beyond work_mem, they go to a temporary file.
// Owner:  a ChangeReader. It may run beside the loop.
#ifndef SQL_CHANGES_EVENT_COLLECTOR_H_
#define SQL_CHANGES_EVENT_COLLECTOR_H_

#include <string>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "runtime/time.h"
#include "sql/changes/change_sorter.h"
#include "sql/exec/spill/row_sorter.h"
#include "storage/store/version_scan.h"

namespace sql::changes {

class EventCollector {
 public:
  // `changes` gets the events, and must outlive this object.
  EventCollector(const MemoryLimits& limits, ChangeSorter* changes);

  // Call it for each version of the window. Returns whether that is the mark of an event.
  absl::StatusOr<bool> Add(const storage::KeyVersion& version);
  absl::Status Finish(TablesAtTime tables_at);

 private:
  absl::Status AddEvent(Row event, TablesAtTime tables_at);
  absl::Status AddRowsOfFreeKeys(TablesAtTime tables_at);

  ChangeSorter& changes_;
  MemoryBudget budget_;
  RowSorter pieces_;
  RowSorter keys_;  // The keys that had a row, and the passing rows that need a key without one.
  bool has_rows_in_doubt_ = false;
};

}  // namespace sql::changes

#endif  // SQL_CHANGES_EVENT_COLLECTOR_H_
