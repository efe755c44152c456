// Binds calls of users' aggregates.
//
// An accumulator cannot wait, and sees no session. So it runs the transition function only if that
// is immutable, and built in or inlined. Otherwise it collects the arguments of all rows, and a
// call that waits folds them afterwards. A window needs no accumulator for that: it runs such a
// function itself. In all cases the final function follows as an expression.
#ifndef SQL_ENGINE_PLAN_BIND_ROUTINE_AGGREGATE_H_
#define SQL_ENGINE_PLAN_BIND_ROUTINE_AGGREGATE_H_

#include <utility>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/types/span.h"
#include "sql/engine/catalog/objects/routine.h"
#include "sql/engine/plan/binding.h"

namespace sql {

struct BoundAggregate {
  Resolver::AggregateCall call;
  // Computes the result from that of `call`, which is its only column. Null if they are the same.
  ExpressionPtr finish = {};

  // Returns the aggregate's result, given an expression for that of `call`.
  ExpressionPtr Finished(const ExpressionPtr& accumulated) const;
};
// Binds the call of a user's or a built-in aggregate. With `may_move`, a window uses the
// aggregate's moving mode if it has one.
absl::StatusOr<BoundAggregate> BindAggregateCall(Binding* binding, const syntax::FunctionCall& node,
                                                 const Overloads& overloads,
                                                 std::vector<ExpressionPtr> arguments, int position,
                                                 bool may_move = false);

// Binds a call of a transition or final function on a row with these types. Sets `strict`.
absl::StatusOr<ExpressionPtr> BindSupportCall(Binding* binding, const Routine::Support& support,
                                              const std::vector<Type>& types, bool* strict);

struct Transition {
  ExpressionPtr next;  // The next state, from a row of the state and the arguments.
  bool strict = false;
  Datum initial = {};
  ExpressionPtr inverse = {};  // Like `next`, for a row that leaves. Null outside the moving mode.
};
// `aggregate` is the record of a user's aggregate (sql/engine/expression/routine_function.h).
absl::StatusOr<Transition> BindTransition(Binding* binding, const Function& aggregate,
                                          bool moves = false);

// Returns the transition that a window must run for this aggregate, or null if it has to use an
// accumulator.
const Transition* TransitionForWindow(const Function& aggregate);

// The state of a user's aggregate over one group.
class TransitionState {
 public:
  // `transition` must outlive this object.
  explicit TransitionState(const Transition* transition)
      : strict_(transition->strict), row_{transition->initial}, empty_(row_[0].is_null()) {}

  // Returns the row on which the caller evaluates Transition::next and then calls Set(). Returns
  // null if the rules for a strict function leave nothing to compute.
  const Row* Take(absl::Span<const Datum> arguments);
  void Set(Datum state) { row_ = {std::move(state)}; }
  const Datum& value() const { return row_[0]; }
  Datum& value() { return row_[0]; }

 private:
  const bool strict_;
  Row row_;
  bool empty_;  // There is no initial state, and no row has given one.
};

}  // namespace sql

#endif  // SQL_ENGINE_PLAN_BIND_ROUTINE_AGGREGATE_H_
