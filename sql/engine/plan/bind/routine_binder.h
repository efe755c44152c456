// Binds calls of users' routines: puts the arguments in order, adds defaults, decides polymorphic
// types, and inlines simple SQL functions.
#ifndef SQL_ENGINE_PLAN_BIND_ROUTINE_BINDER_H_
#define SQL_ENGINE_PLAN_BIND_ROUTINE_BINDER_H_

#include <optional>
#include <vector>

#include "absl/status/statusor.h"
#include "sql/engine/expression/resolver/routine_choice.h"
#include "sql/engine/plan/binding.h"

namespace sql {

// Like Resolver::FindFunctions(). A call in a resolved tree has only the routine that it names.
absl::StatusOr<Overloads> FindCalled(Binding* binding, const syntax::FunctionCall& node,
                                     int position);
CallShape ShapeOfCall(Binding* binding, const syntax::FunctionCall& node,
                      const std::vector<ExpressionPtr>& arguments, int position);
// Like ChooseRoutine(), but also checks that the statement may call the routine in this way.
absl::StatusOr<std::optional<RoutineMatch>> MatchCall(Binding* binding,
                                                      const syntax::FunctionCall& node,
                                                      const Overloads& overloads,
                                                      const CallShape& shape);

// Returns a Call with one argument for each input parameter. That of a set has the type of an
// array. The caller passes it, or the result of Inlined(), to Binding::Use().
absl::StatusOr<ExpressionPtr> CallOfRoutine(Binding* binding, const RoutineMatch& match,
                                            std::vector<ExpressionPtr> arguments, int position);

// Whether the routine is in SQL, runs with its caller's rights and settings, and may be called.
// A call within its own body, or within too many others, stays too.
bool MayInline(Binding* binding, const Routine& routine);

// Returns the body in place of the call, if the routine is an SQL function that only computes one
// expression, and no caller can tell the difference. Otherwise it returns the call.
ExpressionPtr Inlined(Binding* binding, const ExpressionPtr& call);

// Binds f(a, VARIADIC array) for a built-in function.
absl::StatusOr<ExpressionPtr> CallWithSpreadArray(Binding* binding, const Overloads& overloads,
                                                  std::vector<ExpressionPtr> arguments,
                                                  int position);

}  // namespace sql

#endif  // SQL_ENGINE_PLAN_BIND_ROUTINE_BINDER_H_
