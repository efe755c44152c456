// The Function records of users' routines.
//
// A routine has one record for each combination of types that it is called with. In that record,
// polymorphic types are replaced by those of the call, and defined types have their definitions:
//
//   arguments   The types of the input parameters, in order. A variadic one is an array.
//   result      The type of the value, or of one row of a set. Several output parameters make an
//               anonymous record, as do all those of a procedure. `record` has the fields of the
//               caller's column definition list, or none. `trigger` is `record` without fields.
//
// Its body waits, and the frame runs it (sql/engine/frame/routine_call.h).
//
// Lifetime:    that of the Routine, which the catalog of a plan holds. Threads may share a record.
#ifndef SQL_ENGINE_EXPRESSION_ROUTINE_FUNCTION_H_
#define SQL_ENGINE_EXPRESSION_ROUTINE_FUNCTION_H_

#include <cstdint>
#include <vector>

#include "absl/status/statusor.h"
#include "sql/engine/catalog/catalog.h"
#include "sql/engine/catalog/objects/routine.h"
#include "sql/engine/expression/function.h"

namespace sql {

// Returns the same record for the same types, so calls can be compared by address.
const Function* FunctionOfRoutine(const Routine& routine, const std::vector<Type>& arguments,
                                  const Type& result);
// Returns the record with the declared types, as for a trigger. Polymorphic types are kUnknown.
absl::StatusOr<const Function*> DeclaredFunction(const Catalog& catalog, const Routine& routine);

// Returns a number that no other record has ever had in this process, as a key for caches.
uint64_t SerialOf(const Function& function);
// Returns the type of each of function.routine->parameters, inputs and outputs alike.
std::vector<Type> ParameterTypesOf(const Function& function);

// Returns the type that a routine declares with this OID. A polymorphic type is kUnknown.
absl::StatusOr<Type> DeclaredType(const Catalog& catalog, uint32_t oid);
// Returns Function::result, given the type of each parameter and that of Routine::result.
Type ResultOfRoutine(const Routine& routine, const std::vector<Type>& parameters, Type declared);

}  // namespace sql

#endif  // SQL_ENGINE_EXPRESSION_ROUTINE_FUNCTION_H_
