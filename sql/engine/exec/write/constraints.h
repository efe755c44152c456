// Checks new rows against NOT NULL and CHECK constraints, and builds PostgreSQL's error for a
// unique violation.
#ifndef SQL_ENGINE_EXEC_WRITE_CONSTRAINTS_H_
#define SQL_ENGINE_EXEC_WRITE_CONSTRAINTS_H_

#include <cstddef>
#include <string>
#include <vector>

#include "absl/container/inlined_vector.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "runtime/tasks/task.h"
#include "sql/engine/catalog/catalog.h"
#include "sql/engine/catalog/objects/table.h"
#include "sql/engine/exec/execute.h"
#include "sql/engine/expression/expression.h"
#include "sql/engine/plan/definitions/table_rules.h"

namespace sql {

class RowConstraints {
 public:
  // Both arguments must outlive this object.
  RowConstraints(const TableRules* rules, const ExecutionContext* context);

  // Says that rows may lack these columns, as for TableWriter::CopyColumns().
  void IgnoreColumns(const std::vector<size_t>& columns);

  // Says that an update assigns only these columns. A generated column that reads none of them then
  // keeps its value, because its cast may have depended on the session that computed it.
  void AssignOnly(const std::vector<size_t>& assigned);
  // Clears those values, so that they are computed for a row that enters the table.
  void ClearKept(Row* row) const;

  // Computes the generated columns of a new row.
  runtime::Task<absl::Status> Generate(Row* row) const;
  // Fails with 23502 (NOT NULL) or 23514 (CHECK, or the bound of a partition).
  runtime::Task<absl::Status> Check(const Row* row) const;
  // Whether a generated column, a CHECK or the bound may wait. If not, Apply() does the work of
  // both above.
  bool waits() const { return waits_; }
  absl::Status Apply(Row* row) const;
  // The part of Apply() that does the work of Generate().
  absl::Status GenerateAtOnce(Row* row) const;
  // The parts of Apply() and of Check() that test the bound.
  absl::Status CheckBound(const Row& row) const;
  runtime::Task<absl::Status> AwaitBound(const Row* row) const;

 private:
  bool Keeps(const ComputedColumn& generated, const Row& row) const;
  absl::Status CheckNotNull(const Row& row) const;
  absl::Status JudgeBound(const absl::StatusOr<bool>& holds, const Row& row) const;
  // Returns the violation of CHECK number `check` if `result` is false.
  absl::Status Judge(size_t check, const absl::StatusOr<Datum>& result, const Row& row) const;
  std::string FailingRow(const Row& row) const;

  const Table& table_;
  const TableRules& rules_;
  const ExecutionContext& context_;
  const bool waits_;
  absl::InlinedVector<size_t, 16> not_null_;
  std::vector<size_t> ignored_;
  AttributeSet kept_;  // The generated columns that an update does not compute.
};

// Returns the error 23505 for duplicate values of the columns of `index`.
absl::Status UniqueViolation(const Catalog& catalog, const Table& table, const Index& index,
                             const Row& key, const FormatOptions& format);

// Returns the values of `columns`.
Row ValuesAt(const Row& row, const std::vector<size_t>& columns);
std::vector<size_t> KeyColumnsOf(const Index& index);

}  // namespace sql

#endif  // SQL_ENGINE_EXEC_WRITE_CONSTRAINTS_H_
