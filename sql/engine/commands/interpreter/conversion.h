// Builds the expression that computes a variable's value after an assignment.
#ifndef SQL_ENGINE_COMMANDS_INTERPRETER_CONVERSION_H_
#define SQL_ENGINE_COMMANDS_INTERPRETER_CONVERSION_H_

#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "sql/engine/commands/plpgsql/program.h"

namespace sql::plpgsql {

inline bool IsRowType(const Type& type) { return type.id == TypeId::kRecord && !type.array; }

// Whether the target is an element or a slice of an array variable of this type, or a part of such
// an element. The type may be a domain.
bool IsInArray(const Target& target, const Type& type);
// Whether the subscripts with which the target's path begins are those of a slice.
bool IsSlice(const Target& target);

// If IsInArray(), the result is a record of the new element or slice and its subscripts, so that
// the array need not be copied. The caller then checks the array's domain.
//
// The expression reads the assigned value as column 0, and each variable as the VariableRef of its
// slot. `from` is the value's type, or kUnknownType for a null. `types` are those of the variables,
// and `name` is that of the target.
absl::StatusOr<ExpressionPtr> MakeConversion(const Catalog& catalog, const Target& target,
                                             const std::string& name, const Type& from,
                                             const std::vector<Type>& types);

}  // namespace sql::plpgsql

#endif  // SQL_ENGINE_COMMANDS_INTERPRETER_CONVERSION_H_
