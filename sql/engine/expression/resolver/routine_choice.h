// Chooses among the routines and the built-in functions of a name, and likewise among operators
// (PostgreSQL's manual, 10.2 and 10.3).
#ifndef SQL_ENGINE_EXPRESSION_RESOLVER_ROUTINE_CHOICE_H_
#define SQL_ENGINE_EXPRESSION_RESOLVER_ROUTINE_CHOICE_H_

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "sql/engine/catalog/catalog.h"
#include "sql/engine/catalog/objects/routine.h"
#include "sql/engine/catalog/objects/user_operator.h"
#include "sql/engine/expression/function.h"

namespace sql {

// What a call looks like.
struct CallShape {
  std::vector<Type> types;
  std::vector<std::string> names = {};  // Those of the last arguments.
  bool variadic = false;                // The last argument follows the keyword VARIADIC.
  bool of_procedure = false;            // It is a CALL, which lists the output parameters too.
  int position = -1;
  const UserCasts* casts = nullptr;  // Those that may convert the arguments.
  bool prefers_users = false;        // A user's operator hides a built-in one on any search path.
};

struct RoutineMatch {
  const Routine* routine = nullptr;
  // For each argument, the position of its parameter in Routine::parameters.
  std::vector<size_t> parameters = {};
  // The arguments for the variadic parameter are the elements of its array.
  bool gathers = false;
};

// Returns nullopt if no routine fits, or if a built-in function fits better. Fails with 42725 if
// the call is ambiguous.
absl::StatusOr<std::optional<RoutineMatch>> ChooseRoutine(const Catalog& catalog,
                                                          const Overloads& overloads,
                                                          const CallShape& call);

// The same for an operator: null means a built-in one, or none. `name` may start with a schema, and
// `users` are the operators that it finds.
absl::StatusOr<const UserOperator*> ChooseUserOperator(
    const Catalog& catalog, const std::string& name, const std::vector<const UserOperator*>& users,
    const CallShape& call);

// Returns the polymorphic type of the elements of a polymorphic array. Other types stay.
uint32_t PolymorphicElementOf(uint32_t array);
// Returns the call as errors show it: f(integer, b => text).
std::string CallText(const std::string& name, const CallShape& call);

// Whether a user's routine among `overloads` wins over this built-in function, provided that it
// accepts arguments of the `given` types (sql/engine/catalog/builtins/newer_names.h).
bool YieldsToRoutines(const Catalog& catalog, const Function& function, const Overloads& overloads,
                      const std::vector<Type>& given);

}  // namespace sql

#endif  // SQL_ENGINE_EXPRESSION_RESOLVER_ROUTINE_CHOICE_H_
