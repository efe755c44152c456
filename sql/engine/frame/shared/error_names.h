// Gives the errors of lower layers the names that a client knows: tables and keys for raw keys and
// shards, and a user, session and statement for the other transaction of a lock conflict (TX-WHY).
// A user without the rights of pg_read_all_stats learns only the tables.
#ifndef SQL_ENGINE_FRAME_SHARED_ERROR_NAMES_H_
#define SQL_ENGINE_FRAME_SHARED_ERROR_NAMES_H_

#include <memory>
#include <string>

#include "absl/status/status.h"
#include "runtime/base/time.h"
#include "runtime/tasks/task.h"
#include "sql/engine/catalog/catalog.h"
#include "sql/engine/expression/evaluate.h"
#include "sql/engine/frame/shared/loop_shared.h"
#include "sql/engine/frame/shared/node_shared.h"

namespace sql {

// Completes the sentence "Transaction T belongs to ...".
std::string DescribeSession(const SessionRecord& session, runtime::NodeId node);

// The session whose statement runs. All parts outlive the functions below.
struct FailingSession {
  LoopShared* database;
  const SessionFacts* facts;
  const SessionRecord* record;
  const std::shared_ptr<const Catalog>* catalog;  // Its current one, which may be null.
};

// Names the keys in the message, and adds its tables to the first mention of each shard. SQL's own
// errors, and the error's code, stay as they are.
absl::Status WithTableNames(absl::Status error, FailingSession session);

// Adds the other transaction's session to the detail of a lock conflict, if that transaction is
// still open and its node answers at once. Other errors stay as they are; that of a deadlock names
// its sessions already.
runtime::Task<absl::Status> WithBlocker(absl::Status error, FailingSession session);

struct DescribedWait {
  std::string detail = {};       // Names the lock and its holder, if the user may know them.
  bool for_idle_reader = false;  // The holder is idle, and has only read the row.
};
// Looks up the row lock for which the session's statement is waiting. The result is empty if there
// is none, or if the other nodes do not answer soon.
runtime::Task<DescribedWait> DescribeLockWait(FailingSession session);

}  // namespace sql

#endif  // SQL_ENGINE_FRAME_SHARED_ERROR_NAMES_H_
