// Finds what a transaction that rewrote a table has changed in its rows.
//
// A rewrite, such as that of ALTER COLUMN TYPE, gives each row a new key, so the versions do not
// tell. The table before the commit is compared with the table after it instead.
// A new table is read likewise, because a restore writes its rows before it commits the table.
#ifndef SQL_SERVICES_CHANGES_REWRITE_CHANGES_H_
#define SQL_SERVICES_CHANGES_REWRITE_CHANGES_H_

#include "absl/status/statusor.h"
#include "runtime/tasks/task.h"
#include "sql/services/changes/change_sorter.h"
#include "txn/gateway/gateway.h"

namespace sql::changes {

struct TableRewrite {
  runtime::Timestamp committed;
  const PublishedTable* before;  // Null for a new table.
  const PublishedTable* after;
};

// Adds the differences to `changes`. If the new replica identity cannot name the old rows, it adds
// all rows as inserts, and returns true to say that a TRUNCATE must precede them.
runtime::Task<absl::StatusOr<bool>> AddChangesOfRewrite(txn::Gateway* gateway, TableRewrite rewrite,
                                                        MemoryLimits limits, ChangeSorter* changes);

}  // namespace sql::changes

#endif  // SQL_SERVICES_CHANGES_REWRITE_CHANGES_H_
