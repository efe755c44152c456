// Subqueries and LATERAL joins: plans that run once per outer row, with variables set from it.
//
// A subquery that every row needs is a step of the plan. One that AND, OR, CASE or COALESCE may
// skip is part of its expression, and a SubqueryRunner runs it when the evaluator gets there.
#ifndef SQL_ENGINE_EXEC_SUBQUERY_H_
#define SQL_ENGINE_EXEC_SUBQUERY_H_

#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "runtime/tasks/task.h"
#include "sql/engine/exec/execute.h"
#include "sql/engine/exec/kept_rows.h"
#include "sql/engine/exec/member_set.h"
#include "sql/engine/exec/memory_hold.h"
#include "sql/engine/expression/evaluator.h"

namespace sql {

// Keeps the last result of each subquery, and of each call in sql/engine/plan/kept_calls.h. It
// serves the next rows if they have the same arguments, and the whole statement if there are none.
class SubqueryRunner final : public Subqueries {
 public:
  // The arguments must outlive this object.
  SubqueryRunner(ExecutionContext* context, const KeptCalls* calls)
      : context_(*context), calls_(calls), memory_(context) {}
  // The runner of a rehearsal keeps nothing. It asks `real` for the results of calls, and for those
  // of subqueries without outer references.
  SubqueryRunner(ExecutionContext* context, Subqueries* real)
      : context_(*context), real_(real), memory_(context) {}

  const Datum* Find(const SubqueryExpression& subquery, const Row& arguments) override;
  runtime::Task<absl::StatusOr<Datum>> Run(const SubqueryExpression* subquery,
                                           Row arguments) override;
  bool KeepsCallsOf(const Function& function, bool in_condition) const override {
    return calls_ != nullptr && calls_->Has(function, in_condition);
  }
  void KeepCall(uint64_t place, Row&& arguments, const Datum& result) override;
  const Datum* FindCall(uint64_t place, const Row& arguments) override;

 private:
  struct LastRun {
    Row arguments = {};
    KeptRows::Dependence dependence = {};
    Datum result = {};
    size_t bytes = 0;  // Its part of `memory_`.
    // These two are for SubqueryPlan::Kind::kAny.
    std::unique_ptr<MemberSet> members = {};
    bool is_too_large = false;
  };

  // Runs a subquery of the kind kAny. `outer` are the values of its variables.
  runtime::Task<absl::StatusOr<Datum>> LookFor(Row values, const SubqueryExpression* subquery,
                                               Row outer);
  // Replaces `*last`, or empties it if there is no memory for `run`.
  absl::Status Remember(LastRun run, LastRun* last);

  ExecutionContext& context_;
  const KeptCalls* const calls_ = nullptr;
  Subqueries* const real_ = nullptr;
  MemoryHold memory_;
  std::map<size_t, LastRun> last_runs_;  // By SubqueryExpression::number.
  std::map<uint64_t, LastRun> last_calls_;
};

}  // namespace sql

#endif  // SQL_ENGINE_EXEC_SUBQUERY_H_
