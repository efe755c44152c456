// WaitingCalls: runs a session's calls of nextval(), pg_advisory_lock(), pg_relation_size() and
// their relatives, and keeps the session's state for them.
//
// Concurrency: the session's loop, one call at a time.
#ifndef SQL_FRAME_CALLS_WAITING_CALLS_H_
#define SQL_FRAME_CALLS_WAITING_CALLS_H_

#include <cstdint>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "runtime/task.h"
#include "sql/catalog/table.h"
#include "sql/coordination/held_locks.h"
#include "sql/coordination/sequences.h"
#include "sql/expression/evaluate.h"
#include "sql/frame/shared/loop_shared.h"
#include "sql/frame/transaction/step_inputs.h"
#include "sql/types/error.h"

namespace sql {

class SessionChannels;
class Settings;
class SqlTransaction;
class TransactionBlock;

// Returns the transaction of the statement that calls a function, or null.
SqlTransaction* TransactionOf(const SessionFacts* session);

class WaitingCalls {
 public:
  // The arguments must outlive this object.
  WaitingCalls(LoopShared* database, const Settings* settings, TransactionBlock* block,
               SessionChannels* channels, std::vector<ErrorReport>* notices, StepInputs* inputs);

  // `name` has no schema. Only pg_notify() has null arguments.
  runtime::Task<absl::StatusOr<Datum>> Call(std::string name, Row arguments,
                                            const SessionFacts* session);
  runtime::Task<absl::StatusOr<SequencePosition>> ReadSequence(const Table* sequence);
  // Implements DISCARD SEQUENCES.
  void ForgetSequences() { drawn_.clear(); }

  // Calls that no rollback undoes are recorded here, and not made again by a replay.
  StepInputs& inputs() { return inputs_; }

  HeldLocks& locks() { return locks_; }
  // Releases the advisory locks whose scope has ended. Call it before the client is answered.
  runtime::Task<void> ReleaseLocks();

 private:
  runtime::Task<absl::StatusOr<Datum>> CallInTransaction(std::string name, Row arguments,
                                                         const SessionFacts* session);
  runtime::Task<absl::StatusOr<Datum>> CallOutside(std::string name, Row arguments,
                                                   const SessionFacts* session);
  runtime::Task<absl::StatusOr<Datum>> CallOnSequence(std::string name, Row arguments,
                                                      const SessionFacts* session);
  runtime::Task<absl::StatusOr<Datum>> UseSequence(const Table* sequence, std::string name,
                                                   Row arguments);
  absl::StatusOr<Datum> LastValue(const Catalog& catalog) const;
  runtime::Task<absl::StatusOr<Datum>> CallOnLock(std::string name, Row arguments,
                                                  const SessionFacts* session);

  LoopShared& database_;
  const Settings& settings_;
  TransactionBlock& block_;
  SessionChannels& channels_;
  std::vector<ErrorReport>& notices_;
  StepInputs& inputs_;
  std::map<TableId, Sequences::Drawn> drawn_;  // The results of currval().
  TableId last_sequence_;                      // The sequence of the latest nextval().
  HeldLocks locks_;
};

}  // namespace sql

#endif  // SQL_FRAME_CALLS_WAITING_CALLS_H_
