// A restored table may draw its values from a sequence that exists already. If that is behind its
// position in the backup, it would repeat the values of the restored rows.
//
// Resuming:    the work may run again. A sequence is set only while it is behind.
// Concurrency: the loop of the job.
#ifndef SQL_SERVICES_BACKUP_SHARED_SEQUENCES_H_
#define SQL_SERVICES_BACKUP_SHARED_SEQUENCES_H_

#include "absl/status/status.h"
#include "runtime/base/time.h"
#include "runtime/tasks/task.h"
#include "sql/engine/session/database.h"
#include "sql/services/backup/archive.h"
#include "sql/services/backup/rights/timeline.h"

namespace sql::backup {

struct SharedSequence {
  const Table* saved;    // Its definition in the backup.
  const Table* present;  // The sequence that stands for it.
  const pb::Span* span;  // It has the saved counter. Null if the backup lacks it.
  runtime::Timestamp at;
  bool may_move;
};

// Moves the sequence to its saved position if it is behind, may move, and can have that value.
// `notes` gets a sentence unless it was ahead.
runtime::Task<absl::Status> CatchUpSequence(Database* database, Archive* archive,
                                            SharedSequence sequence, Notes* notes);

}  // namespace sql::backup

#endif  // SQL_SERVICES_BACKUP_SHARED_SEQUENCES_H_
