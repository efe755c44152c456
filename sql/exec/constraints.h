// Checks new rows against NOT NULL and CHECK constraints, and builds PostgreSQL's error for a
// unique violation.
#ifndef SQL_EXEC_CONSTRAINTS_H_
#define SQL_EXEC_CONSTRAINTS_H_

#include <cstddef>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "sql/catalog/table.h"
#include "sql/exec/execute.h"
#include "sql/expression/expression.h"

namespace sql {

class RowConstraints {
 public:
  // `checks` is parallel to Table::checks. All arguments must outlive this object.
  RowConstraints(const Table* table, const std::vector<ExpressionPtr>* checks,
                 const ExecutionContext* context);

  // Fails with 23502 (NOT NULL) or 23514 (CHECK).
  absl::Status Check(const Row& row) const;

 private:
  std::string FailingRow(const Row& row) const;

  const Table& table_;
  const std::vector<ExpressionPtr>& checks_;
  const ExecutionContext& context_;
  std::vector<size_t> not_null_;
};

// Returns the error 23505 for a row that duplicates a key of `index`.
absl::Status UniqueViolation(const Table& table, const Index& index, const Row& row,
                             const ExecutionContext& context);

}  // namespace sql

#endif  // SQL_EXEC_CONSTRAINTS_H_
