// PlanStatement: from a statement as it is written to how it is run.
#ifndef SQL_PLAN_PLANNER_H_
#define SQL_PLAN_PLANNER_H_

#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "sql/catalog/catalog.h"
#include "sql/plan/plan.h"
#include "sql/plan/table_sizes.h"
#include "sql/syntax/statement.h"

namespace sql {

struct PlannedStatement {
  enum class Kind : uint8_t { kSelect, kInsert, kUpdate, kDelete };

  Kind kind = Kind::kSelect;
  PlanPtr plan;
  std::shared_ptr<const Catalog> catalog;  // That the plan points into.
  std::vector<Type> parameters;            // Of $1...; all are known.
  size_t variables = 0;                    // That the executor makes room for.
  size_t steps = 0;                        // Of the plan.
  size_t working_tables = 0;               // Of recursions.
  // Writes, or locks rows (FOR UPDATE): it wants a read-write transaction.
  bool writes = false;
  // All it reads are rows of one key each, so one answer has all (ReadBound::single).
  bool single_read = false;
  bool stable = true;  // False: it is to be planned anew each time.
};

// Of SELECT, INSERT, UPDATE and DELETE; XX000 for any other. `parameters`: what the client said of
// their types, kUnknown where it left them open. `sizes`: of the tables; null: nobody counts them. Errors have
// SQLSTATE and position.
absl::StatusOr<PlannedStatement> PlanStatement(const syntax::Statement& statement,
                                               std::shared_ptr<const Catalog> catalog,
                                               std::vector<Type> parameters,
                                               TableSizes* sizes = nullptr);

// An INSERT of rows that come from outside (COPY FROM): its input is `source`, whose rows have a value for
// each of `columns` (names; empty: all). The caller replaces `source` when it runs it.
absl::StatusOr<PlannedStatement> PlanCopyFrom(const syntax::Copy& copy,
                                              std::shared_ptr<const Catalog> catalog);

// For CREATE TABLE and ALTER TABLE: the expression of a default or a check, bound to a table's columns, in
// their order. Of a default none may be named. `type`: what it has to be cast to.
absl::StatusOr<ExpressionPtr> BindTableExpression(const std::string& text, const Table* table,
                                                  const Type& type);

// What EXPLAIN writes behind the title of a step.
using StepNote = std::function<std::string(const Plan& step)>;
// The lines of EXPLAIN. Without `note`, how many rows are expected.
std::vector<std::string> Explain(const PlannedStatement& statement, const StepNote& note = nullptr);

}  // namespace sql

#endif  // SQL_PLAN_PLANNER_H_
