// ConstraintQueue: the referential actions, checks and AFTER triggers that follow a statement's own
// writes.
//
// Writers note each changed key. At the end of the statement the actions run in rounds, and each
// round may add keys for the next. An action changes the children of all its keys as one set, so
// keys may shift or swap. Then foreign keys and deferrable unique constraints are checked in
// batches.
//
// PostgreSQL runs actions and checks row by row, in one queue. Two rules give the same results:
// - If an action changes the columns of another foreign key, that key's actions in the same round
//   skip the row. They would take it for a child of the parent that had its new key before.
// - A child that the statement wrote before it changed a parent is checked before any action.
//
// A trigger could tell the difference. So from the first row that has an AFTER trigger, or whose
// actions can reach a trigger, the queue keeps PostgreSQL's order: one list, to whose end each
// action adds. Only checks that follow each other still run together. The list runs in rounds too,
// and a round passes on all its deferred triggers before it fires the first of the others.
//
// Owner:  the statement's top cursor.
// Bounds: keys and rows spill to the statement's temporary file. The rows to skip stay in memory.
#ifndef SQL_ENGINE_EXEC_WRITE_CONSTRAINT_QUEUE_H_
#define SQL_ENGINE_EXEC_WRITE_CONSTRAINT_QUEUE_H_

#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "absl/container/flat_hash_set.h"
#include "absl/status/status.h"
#include "runtime/base/recycled.h"
#include "runtime/tasks/task.h"
#include "sql/engine/exec/spill/row_store.h"
#include "sql/engine/exec/write/foreign_key_check.h"
#include "sql/engine/exec/write/table_triggers.h"

namespace sql {

// A batch with more locks than this does not announce them (WriteListener::Foresee()), because its
// round trips matter little beside its work.
inline constexpr size_t kForeseenLocksMax = 256;

class ConstraintQueue {
 public:
  explicit ConstraintQueue(ExecutionContext* context)
      : context_(*context),
        statement_rows_(context->rows),
        statement_links_(context->links),
        memory_(context->memory) {}

  // `before` is null for an insert, and `after` for a delete. `moved_to` is that of
  // TableWriter::Change.
  absl::Status Note(const TableRules& rules, const Row* before, const Row* after,
                    const Row* moved_to);
  // The part of Note() that follows the running action's updates. A partitioned table calls it too.
  absl::Status NoteMove(const Table& table, const Row* before, const Row* after);
  // Notes a new entry (exclusion_check.h) in the index of an exclusion constraint.
  absl::Status NoteEntry(const Table& table, const Index& index, Row entry) {
    return Add({.kind = Kind::kUnique, .table = &table, .index = &index}, std::move(entry));
  }
  // Returns the set to which the statement's next change of this kind belongs.
  ChangeSet& ChangesOf(const TableRules& rules, Trigger::Event event);
  absl::Status AddTrigger(ChangeSet* changes, const Trigger* trigger, Row values);
  bool keeps_order() const { return keeps_order_; }
  // Returns the existence locks for the parents of the last few rows that were noted, once. The
  // list has `room` for more.
  std::vector<txn::Lock> TakeParentLocks(size_t room);
  // Remembers a row that a part of the statement has updated or deleted (RowChanger).
  absl::Status NoteOwnChange(txn::Key key) {
    const size_t bytes = sizeof(txn::Key) + key.size();
    return own_changes_.insert(std::move(key)).second ? own_memory_.Take(bytes) : absl::OkStatus();
  }
  bool IsOwnChange(const txn::Key& key) const { return own_changes_.contains(key); }
  // Whether the running action must leave this row of its table alone.
  bool Skips(const Row& child) const;
  // Whether Finish() has nothing to do.
  bool empty() const {
    return early_checks_.empty() && actions_.empty() && checks_.empty() && list_ == nullptr;
  }
  // Fails with 23503 or 23505. Violations of deferred constraints go to the PendingChecks instead.
  runtime::Task<absl::Status> Finish();

 private:
  enum class Kind : uint8_t {
    kDeleteAction,
    kUpdateAction,  // Each key is followed by its new value.
    kRestrict,
    kNoAction,
    kAfterDefault,  // Like kNoAction, but never deferred. It follows SET DEFAULT.
    kNewChild,
    kUnique,  // A deferrable unique constraint, or any exclusion constraint.
    kTrigger,
  };
  struct Subject {
    Kind kind = Kind::kNewChild;
    const BoundReference* reference = nullptr;
    const Table* table = nullptr;  // With `index`, for kUnique.
    const Index* index = nullptr;
    ChangeSet* changes = nullptr;  // With `trigger`, for kTrigger.
    const Trigger* trigger = nullptr;

    friend bool operator==(const Subject&, const Subject&) = default;
  };
  struct Work {
    Subject subject;
    RowStorePtr keys;
    size_t source = 0;  // Actions of different sources run separately. See `source_`.
    // The children that an action skips, by primary key, and the running action's changes to them.
    absl::flat_hash_set<std::string> moved = {};
    std::vector<std::string> moved_from = {};
    std::vector<std::string> moved_to = {};
  };
  using WorkList = runtime::RecycledVector<Work>;

  absl::Status Add(const Subject& subject, Row key) {
    return keeps_order_ ? AddToList(subject, std::move(key)) : AddToSet(subject, std::move(key));
  }
  absl::Status AddToSet(const Subject& subject, Row key);
  absl::Status AddToList(const Subject& subject, Row values);
  runtime::Task<absl::Status> RunList();
  // Runs the entries from `first` to the present end of the list.
  runtime::Task<absl::Status> RunRoundOfList(size_t first);
  // Passes the deferred triggers among those entries to the PendingChecks. Returns which of
  // `subjects_` are deferred.
  absl::StatusOr<std::vector<bool>> DeferTriggers(size_t first);
  absl::Status NoteParent(const BoundReference& reference, const Row& before, const Row* after);
  runtime::Task<absl::Status> Act(const Work* work);
  void FinishAction();
  runtime::Task<absl::Status> Check(Work* work);
  // Defers the violation for `keys`, or returns its error.
  absl::Status Violated(const Subject& subject, Batch keys);

  ExecutionContext& context_;
  // These two have the read point.
  RowAccess* const statement_rows_;
  const TransactionLinks statement_links_;
  WorkList early_checks_;
  WorkList round_;
  size_t running_ = 0;  // A position in `round_`.
  WorkList actions_;    // The next round.
  WorkList checks_;
  // Grows after an action that has changed keys, because the next one may change them again.
  size_t source_ = 0;
  // For TakeParentLocks().
  runtime::RecycledVector<std::pair<const BoundReference*, Row>> parents_;
  bool acted_ = false;
  bool keeps_order_ = false;
  RowStorePtr list_;  // Each row ends with a position in `subjects_`.
  std::vector<Subject> subjects_;
  std::vector<std::unique_ptr<ChangeSet>> change_sets_;
  MemoryShare memory_;  // Holds the keys of the moved children.
  absl::flat_hash_set<txn::Key> own_changes_;
  MemoryShare own_memory_{context_.memory};
};

}  // namespace sql

#endif  // SQL_ENGINE_EXEC_WRITE_CONSTRAINT_QUEUE_H_
