// EventCollector: puts the marks of a window together to messages and passing rows (CS-EVENT).
//
// A writer records each row that it has written and then removed. That may also be an old row which
// it has only updated. The collector drops such an event, because the version at the row's key
// shows that the key had a row before.
//
// Order:  the versions may come in any order.
// Memory: beyond work_mem, they go to a temporary file.
// Owner:  a ChangeReader. It may run beside the loop.
#ifndef SQL_SERVICES_CHANGES_EVENT_COLLECTOR_H_
#define SQL_SERVICES_CHANGES_EVENT_COLLECTOR_H_

#include <string>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "runtime/base/time.h"
#include "sql/engine/exec/spill/row_sorter.h"
#include "sql/services/changes/change_sorter.h"
#include "storage/store/scans/version_scan.h"

namespace sql::changes {

class PassingRowCheck;

class EventCollector {
 public:
  // `changes` gets the messages, and must outlive this object.
  EventCollector(const MemoryLimits& limits, ChangeSorter* changes);

  // Call it for each version of the window. Returns whether that is the mark of an event.
  absl::StatusOr<bool> Add(const storage::KeyVersion& version);
  // Hands on the events. `rows` gets the passing rows.
  absl::Status Finish(PassingRowCheck* rows);

 private:
  absl::Status AddEvent(Row event, PassingRowCheck* rows);
  absl::Status AddRowsOfFreeKeys(PassingRowCheck* rows);

  ChangeSorter& changes_;
  MemoryBudget budget_;
  RowSorter pieces_;
  // It sorts the keys that had a row before a commit together with the events that name a key.
  RowSorter keys_;
  bool has_rows_in_doubt_ = false;
};

}  // namespace sql::changes

#endif  // SQL_SERVICES_CHANGES_EVENT_COLLECTOR_H_
