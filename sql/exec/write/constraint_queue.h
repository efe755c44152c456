// ConstraintQueue: the referential actions and the checks that follow a statement's own writes.
//
// Writers note each changed key. At the end of the statement the actions run, and may add more
// keys. Then foreign keys and deferrable unique constraints are checked in batches. The order of
// rows within a statement therefore does not matter.
//
// Owner:  the statement's top cursor.
// Bounds: the keys spill to the statement's temporary file.
#ifndef SQL_EXEC_WRITE_CONSTRAINT_QUEUE_H_
#define SQL_EXEC_WRITE_CONSTRAINT_QUEUE_H_

#include <cstddef>
#include <cstdint>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "runtime/task.h"
#include "sql/exec/spill/row_store.h"
#include "sql/exec/write/foreign_key_check.h"

namespace sql {

// A batch with more locks than this does not announce them (RowAccess::Foresee()), because its
// round trips matter little beside its work.
inline constexpr size_t kForeseenLocksMax = 256;

class ConstraintQueue {
 public:
  explicit ConstraintQueue(ExecutionContext* context) : context_(*context) {}

  // `before` is null for an insert, and `after` for a delete.
  absl::Status Note(const TableRules& rules, const Row* before, const Row* after);
  // Returns the existence locks for the parents of the last few rows that were noted, once.
  std::vector<txn::Lock> TakeParentLocks();
  // Fails with 23503 or 23505. Violations of deferred constraints go to the PendingChecks instead.
  runtime::Task<absl::Status> Finish();

 private:
  enum class Kind : uint8_t {
    kDeleteAction,
    kUpdateAction,  // Each key is followed by its new value.
    kRestrict,
    kNoAction,
    kNewChild,
    kUnique,
  };
  struct Subject {
    Kind kind = Kind::kNewChild;
    const BoundReference* reference = nullptr;
    const Table* table = nullptr;  // With `index`, for kUnique.
    const Index* index = nullptr;

    friend bool operator==(const Subject&, const Subject&) = default;
  };
  struct Work {
    Subject subject;
    RowStorePtr keys;
  };

  absl::Status Add(const Subject& subject, Row key);
  absl::Status NoteParent(const BoundReference& reference, const Row& before, const Row* after);
  runtime::Task<absl::Status> Act(Work work);
  runtime::Task<absl::Status> Check(Work* work);
  // Defers the violation for `keys`, or returns its error.
  absl::Status Violated(const Subject& subject, Batch keys);

  ExecutionContext& context_;
  std::vector<Work> actions_;
  std::vector<Work> checks_;
  std::vector<std::pair<const BoundReference*, Row>> parents_;  // For TakeParentLocks().
  bool acted_ = false;
};

}  // namespace sql

#endif  // SQL_EXEC_WRITE_CONSTRAINT_QUEUE_H_
