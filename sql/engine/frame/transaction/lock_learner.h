// LockLearner: one session's part in LearnedLocks. It tells the node which reads have caused
// conflicts, and runs the learned reads with update locks.
//
// A block that holds an update lock may stay idle for ever, and must not stop readers for that
// long. So a learned read waits only for a while. It then fails with ABORTED, and the rest of the
// block, starting with its replay, takes shared locks.
//
// Concurrency: the session's loop.
#ifndef SQL_ENGINE_FRAME_TRANSACTION_LOCK_LEARNER_H_
#define SQL_ENGINE_FRAME_TRANSACTION_LOCK_LEARNER_H_

#include <string>

#include "absl/status/status.h"
#include "runtime/tasks/task.h"
#include "sql/engine/frame/shared/node_shared.h"
#include "sql/engine/frame/transaction/block_log.h"
#include "sql/engine/plan/planned_statement.h"

namespace sql {

class LockLearner {
 public:
  // The arguments must outlive this object.
  LockLearner(NodeShared* node, const Settings* settings, const SessionRecord* session)
      : node_(*node), settings_(*settings), session_(*session) {}

  // Runs the step's work in a block that can be repeated. `sink` leads to `results`.
  runtime::Task<absl::Status> Run(LoggedStep* step, Frame* frame, SqlTransaction* transaction,
                                  ResultSink* sink, const TracedResults* results);
  static void NoteTables(const PlannedStatement& plan, LoggedStep* step);

  // `failed` has lost a lock conflict. Blames the reads of the tables that it writes.
  void BlameConflict(BlockLog* log, const LoggedStep& failed);
  // `changed` has given another result in a replay. Blames it if the block then wrote its table.
  void BlameChange(BlockLog* log, const LoggedStep& changed, const LoggedStep& failed);
  // Reports which update locks were of use.
  void EndBlock(BlockLog* log);

 private:
  bool IsCandidate(const LoggedStep& step) const;
  StatementKind KindOf(const LoggedStep& step) const;
  void Blame(LoggedStep* read);
  runtime::Task<absl::Status> RunForUpdate(LoggedStep* step, Frame* frame,
                                           SqlTransaction* transaction, ResultSink* sink,
                                           const TracedResults* results);

  NodeShared& node_;
  const Settings& settings_;
  const SessionRecord& session_;
  // These two concern the current block.
  bool locked_ = false;
  bool waited_in_vain_ = false;
};

}  // namespace sql

#endif  // SQL_ENGINE_FRAME_TRANSACTION_LOCK_LEARNER_H_
