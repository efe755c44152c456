// Subqueries and LATERAL joins: plans that run once per outer row, with variables set from it.
//
// A subquery that every row needs is a step of the plan. One that AND, OR, CASE or COALESCE may
// skip is part of its expression, and a SubqueryRunner runs it when the evaluator gets there.
#ifndef SQL_EXEC_SUBQUERY_H_
#define SQL_EXEC_SUBQUERY_H_

#include <cstddef>
#include <map>

#include "absl/status/statusor.h"
#include "runtime/task.h"
#include "sql/exec/execute.h"
#include "sql/exec/kept_rows.h"
#include "sql/exec/memory_hold.h"
#include "sql/expression/evaluator.h"

namespace sql {

// Keeps the last result of each subquery. It serves the next rows if they have the same arguments,
// and the whole statement if the subquery has none.
class SubqueryRunner final : public Subqueries {
 public:
  // The runner of a rehearsal keeps nothing, and asks `real` for subqueries without arguments. Both
  // arguments must outlive this object.
  explicit SubqueryRunner(ExecutionContext* context, Subqueries* real = nullptr)
      : context_(*context), real_(real), memory_(context) {}

  const Datum* Find(const SubqueryExpression& subquery, const Row& arguments) override;
  runtime::Task<absl::StatusOr<Datum>> Run(const SubqueryExpression* subquery,
                                           Row arguments) override;

 private:
  struct LastRun {
    Row arguments = {};
    KeptRows::Dependence dependence = {};
    Datum result = {};
    size_t bytes = 0;  // Its part of `memory_`.
  };

  ExecutionContext& context_;
  Subqueries* const real_;
  MemoryHold memory_;
  std::map<size_t, LastRun> last_runs_;  // By SubqueryExpression::number.
};

}  // namespace sql

#endif  // SQL_EXEC_SUBQUERY_H_
