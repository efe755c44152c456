// PendingChecks: the deferred constraints of one transaction, and the effect of SET CONSTRAINTS.
//
// Each statement checks deferred constraints like any other, and the locks of a passed check keep
// it true. Only the keys that fail are kept here, to be checked again before the commit. Deferred
// constraint triggers wait here too, with their rows (sql/engine/frame/trigger_calls.h fires them).
//
// Owner:  the transaction.
// Bounds: Add() fails with 54000 above 256 MB of keys and rows.
#ifndef SQL_ENGINE_EXEC_WRITE_PENDING_CHECKS_H_
#define SQL_ENGINE_EXEC_WRITE_PENDING_CHECKS_H_

#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "runtime/tasks/task.h"
#include "sql/engine/exec/transaction_part.h"
#include "sql/engine/exec/write/foreign_key_check.h"
#include "sql/engine/syntax/trees/statement.h"

namespace sql {

class PendingChecks : public TransactionPart {
 public:
  // A constraint's table and name, which stay valid when the transaction changes the catalog.
  using Constraint = std::pair<TableId, std::string>;
  // Keys that violated a foreign key or a unique constraint at the end of a statement.
  struct Violations {
    Constraint constraint;
    TableId parent = {};  // The referenced table of a foreign key.
    ChangedSide side = ChangedSide::kChild;
    Batch keys = {};
  };
  struct DeferredTrigger {
    TableId table;
    uint32_t trigger = 0;  // Its OID.
    Trigger::Event event = Trigger::kInsert;
    Datum old_row = {};
    Datum new_row = {};
  };
  // The whole state, for savepoints.
  struct Mark {
    std::optional<bool> all_deferred;
    std::map<Constraint, bool> deferred;  // Overrides `all_deferred`.
    std::vector<std::shared_ptr<const Violations>> violations;
    size_t bytes = 0;
    // Later marks share the list, so only its first `trigger_count` entries belong to this one.
    std::shared_ptr<std::vector<DeferredTrigger>> triggers;
    size_t trigger_count = 0;
    size_t trigger_bytes = 0;
  };

  bool IsDeferred(const Constraint& constraint, Deferral declared) const;
  absl::Status Add(Violations violations);
  absl::Status Add(DeferredTrigger trigger);
  bool empty() const { return state_.violations.empty(); }
  bool has_triggers() const { return state_.trigger_count > 0; }
  // Removes and returns the triggers that are no longer deferred, or `all`, oldest first.
  std::vector<DeferredTrigger> TakeTriggers(const Catalog& catalog, bool all);
  // Whether a pending check or trigger needs the table, which must then not be altered.
  bool Concerns(TableId table) const;
  // Whether one stems from a change of the table itself, which must then not be dropped.
  bool HasEventsOf(TableId table) const;

  // Changes the modes for SET CONSTRAINTS.
  absl::Status Set(const Catalog& catalog, const syntax::SetConstraints& statement);
  // Runs the checks that are no longer deferred, or `all`. Fails with 23503 or 23505.
  runtime::Task<absl::Status> Run(CheckContext context, bool all);

  // While this is on, Add() of a trigger fails with 42501. Returns the previous state.
  bool RefuseTriggers(bool refuse) { return std::exchange(refuses_triggers_, refuse); }
  // The tables of all violations that were added. No rollback removes one.
  const std::set<TableId>& violated_tables() const { return violated_tables_; }
  // From now on, the errors of Run() show no values.
  void HideValues() { hides_values_ = true; }

  Saved Save() override { return state_; }
  void RollBackTo(const Saved& saved) override;
  bool HasCommitWork(CommitStage stage) const override {
    return stage == CommitStage::kRows && !empty();
  }
  runtime::Task<absl::Status> DoCommitWork(CommitStage /*stage*/, CommitContext* commit) override {
    return Run({.rows = commit->rows, .catalog = commit->catalog.get(), .format = commit->format},
               /*all=*/true);
  }

 private:
  Mark state_;
  std::set<TableId> violated_tables_;
  bool refuses_triggers_ = false;
  bool hides_values_ = false;
};

}  // namespace sql

#endif  // SQL_ENGINE_EXEC_WRITE_PENDING_CHECKS_H_
