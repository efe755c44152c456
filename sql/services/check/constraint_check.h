// ConstraintCheck: tests stored rows by the rules that a write obeys: NOT NULL, CHECK, domains,
// generated columns, the bound of a partition, and foreign keys. It passes over constraints that
// are NOT VALID. Unique and exclusion constraints belong to their indexes (index_check.h).
//
// Concurrency: the loop of the catalog, and one call at a time.
#ifndef SQL_SERVICES_CHECK_CONSTRAINT_CHECK_H_
#define SQL_SERVICES_CHECK_CONSTRAINT_CHECK_H_

#include <cstddef>
#include <cstdint>
#include <set>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "runtime/tasks/task.h"
#include "sql/engine/migration/row_job.h"
#include "sql/engine/plan/definitions/table_rules.h"
#include "sql/services/check/problems.h"

namespace sql::check {

// What the checks of one table share. All that it points to outlives them.
struct Subject {
  const Catalog& catalog() const { return *context.after; }

  const Table* table;
  RowJobContext context;  // Its session runs the functions in the table's definitions.
  RowAccess* snapshot;
  Problems* problems;
};

class ConstraintCheck {
 public:
  explicit ConstraintCheck(const Subject* subject) : subject_(*subject) {}

  // Call it first. It leaves out the CHECK constraints and foreign keys that `skipped` names.
  // `unchecked` gets a problem for each foreign key whose parents this node cannot look up.
  absl::Status Bind(const std::set<std::string>& skipped, std::vector<Problem>* unchecked);
  runtime::Task<absl::Status> Test(const std::vector<Row>* rows);

 private:
  // A row passes if the expression gives no error, and its value is as `kind` demands.
  struct Rule {
    enum class Kind : uint8_t { kNotFalse, kAnyValue, kEqualsColumn };

    Kind kind;
    ExpressionPtr expression;
    size_t column;
    Problem problem;
  };

  absl::Status BindDomains(size_t column);
  bool Passes(const Rule& rule, const Row& row, const Datum& value) const;
  runtime::Task<absl::Status> TestBound(const Row* row);
  runtime::Task<absl::Status> TestReference(const BoundReference* reference,
                                            const std::vector<Row>* rows);
  // Returns `error` if the row has not caused it.
  absl::Status Report(Problem problem, const Row& row, const absl::Status& error = {});

  const Subject& subject_;
  const Table& table_ = *subject_.table;
  const TableRules* bound_ = nullptr;
  std::vector<Rule> rules_;
  std::vector<BoundReference> references_;
};

}  // namespace sql::check

#endif  // SQL_SERVICES_CHECK_CONSTRAINT_CHECK_H_
