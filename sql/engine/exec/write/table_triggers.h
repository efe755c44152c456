// TableTriggers: fires the triggers of one table or view for one write step.
//
// BEFORE and INSTEAD OF triggers fire at once. AFTER triggers go to the statement's
// ConstraintQueue, which passes them to FireQueuedTrigger(). Triggers of one kind fire in the order
// of their names. In all calls, `before` is null for an insert and `after` for a delete.
#ifndef SQL_ENGINE_EXEC_WRITE_TABLE_TRIGGERS_H_
#define SQL_ENGINE_EXEC_WRITE_TABLE_TRIGGERS_H_

#include <cstddef>
#include <cstdint>
#include <memory>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "runtime/tasks/task.h"
#include "sql/engine/exec/execute.h"
#include "sql/engine/exec/trigger_call.h"
#include "sql/engine/plan/definitions/table_rules.h"

namespace sql {

inline Trigger::Event EventOf(const Row* before, const Row* after) {
  if (before == nullptr) return Trigger::kInsert;
  return after == nullptr ? Trigger::kDelete : Trigger::kUpdate;
}

// The changes of one kind that all steps and referential actions of a statement make to one table.
// The statement triggers fire once for them.
struct ChangeSet {
  const TableRules* rules = nullptr;
  Trigger::Event event = Trigger::kInsert;
  std::shared_ptr<TransitionTables> rows = {};  // Null unless a trigger has a transition table.
  bool begun = false;
  // Counts the steps that have queued the AFTER STATEMENT triggers. Only the last one's fire.
  int64_t steps = 0;
  bool closed = false;  // A trigger has seen `rows`, so later changes begin a new set.
};

class TableTriggers {
 public:
  // `assigned` lists the columns of SET, and may be null without updates. All arguments must
  // outlive this object.
  TableTriggers(const TableRules* rules, const std::vector<size_t>* assigned,
                ExecutionContext* context);

  // Whether FireBefore() has something to do.
  bool Precede(Trigger::Event event) const { return (preceded_ & event) != 0; }
  // Whether a WHEN clause calls a function that may read the rows.
  bool conditions_wait() const { return conditions_wait_; }

  // The statement triggers. Call these even if no row changes.
  runtime::Task<absl::Status> BeginStatement(Trigger::Event event);
  runtime::Task<absl::Status> EndStatement(Trigger::Event event);

  // Fires the BEFORE or INSTEAD OF row triggers, which may change `after`. Returns false if one
  // skips the row.
  runtime::Task<absl::StatusOr<bool>> FireBefore(const Row* before, Row* after);
  // Queues the AFTER row triggers and the row's constraints, and calls Capture().
  runtime::Task<absl::Status> QueueAfter(const Row* before, const Row* after, const Row* moved_to);
  // Adds the rows to the transition tables of `event`, if BeginStatement() has found a trigger with
  // one. Either row may be null.
  absl::Status Capture(Trigger::Event event, const Row* before, const Row* after);

 private:
  bool Selects(const Trigger& trigger, Trigger::Event event) const;
  runtime::Task<absl::StatusOr<bool>> Holds(const BoundTrigger* trigger, const Row* before,
                                            const Row* after) const;

  const TableRules& rules_;
  const Table& table_;
  ExecutionContext& context_;
  std::vector<const BoundTrigger*> enabled_;
  std::vector<ColumnId> updated_;  // What UPDATE OF is compared with.
  // Sets of events.
  unsigned preceded_ = 0;
  unsigned captures_old_ = 0;
  unsigned captures_new_ = 0;
  bool conditions_wait_ = false;
};

// Returns the call of an AFTER trigger, without its transition tables. `values` are those that
// TableTriggers has queued with it.
TriggerCall QueuedCall(const ChangeSet& changes, const Trigger* trigger, const Row& values);
// Fires an AFTER trigger that is not deferred.
runtime::Task<absl::Status> FireQueuedTrigger(ChangeSet* changes, const Trigger* trigger,
                                              Row values, const ExecutionContext* context);

}  // namespace sql

#endif  // SQL_ENGINE_EXEC_WRITE_TABLE_TRIGGERS_H_
