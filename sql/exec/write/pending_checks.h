// PendingChecks: the deferred constraints of one transaction, and the effect of SET CONSTRAINTS.
//
// Each statement checks deferred constraints like any other, and the locks of a passed check keep
// it true. Only the keys that fail are kept here, to be checked again before the commit.
//
// Owner:  the transaction.
// Bounds: Add() fails with 54000 above 256 MB of keys.
#ifndef SQL_EXEC_WRITE_PENDING_CHECKS_H_
#define SQL_EXEC_WRITE_PENDING_CHECKS_H_

#include <cstddef>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "runtime/task.h"
#include "sql/exec/write/foreign_key_check.h"
#include "sql/syntax/statement.h"

namespace sql {

class PendingChecks {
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
  // The whole state, for savepoints.
  struct Mark {
    std::optional<bool> all_deferred;
    std::map<Constraint, bool> deferred;  // Overrides `all_deferred`.
    std::vector<std::shared_ptr<const Violations>> violations;
    size_t bytes = 0;
  };

  bool IsDeferred(const Constraint& constraint, Deferral declared) const;
  absl::Status Add(Violations violations);
  bool empty() const { return state_.violations.empty(); }
  // Whether a pending check reads the table, which must then not be altered.
  bool Concerns(TableId table) const;

  // Runs SET CONSTRAINTS, including the checks that become immediate.
  runtime::Task<absl::Status> Set(CheckContext context, const syntax::SetConstraints* statement);
  // Call before the commit. Fails with 23503 or 23505.
  runtime::Task<absl::Status> RunAll(CheckContext context) { return Run(context, /*all=*/true); }

  Mark Save() const { return state_; }
  void RollBackTo(const Mark& mark) { state_ = mark; }

 private:
  runtime::Task<absl::Status> Run(CheckContext context, bool all);

  Mark state_;
};

}  // namespace sql

#endif  // SQL_EXEC_WRITE_PENDING_CHECKS_H_
