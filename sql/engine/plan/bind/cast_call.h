// A call of the name of a user's type, such as mood('sad'), is a cast.
#ifndef SQL_ENGINE_PLAN_BIND_CAST_CALL_H_
#define SQL_ENGINE_PLAN_BIND_CAST_CALL_H_

#include <optional>
#include <string>

#include "sql/engine/catalog/objects/object.h"
#include "sql/engine/expression/function.h"
#include "sql/engine/expression/functions/objects/object_lookup.h"
#include "sql/engine/expression/type_category.h"
#include "sql/engine/plan/binding.h"
#include "sql/engine/types/type.h"
#include "sql/engine/types/type_definition.h"

namespace sql {

// Returns the enum or domain that the call names, unless a function or a built-in type has that
// name.
inline std::optional<Type> TypeCalledBy(Binding* binding, const syntax::FunctionCall& call) {
  if (call.arguments.size() != 1 || call.routine != 0 || call.variadic ||
      !call.argument_names.empty())
    return std::nullopt;
  const auto found = binding->resolver().FindFunctions(call.name, -1);
  if (!found.ok() || !found->functions.empty() || !found->routines.empty()) return std::nullopt;
  const std::string& name = call.name.back();
  if (FindType(name) || FindExtensionType(name)) return std::nullopt;
  const auto type = RequireType({.name = call.name}, &binding->catalog());
  if (!type.ok() || (type->id != TypeId::kEnum && !IsDomain(*type))) return std::nullopt;
  // Like a temporary function, a temporary type is called only with its schema.
  if (call.name.size() == 1 && type->definition &&
      type->definition->schema.starts_with(kTemporarySchemaPrefix))
    return std::nullopt;
  return *type;
}

// As in PostgreSQL, such a cast must keep the value, or convert from or to a string.
inline bool CallCanCast(const Type& from, const Type& to) {
  return from.id == TypeId::kUnknown || SameKind(from, to) ||
         CategoryOf(from) == TypeCategory::kString ||
         (CategoryOf(to) == TypeCategory::kString && from.id != TypeId::kRecord);
}

}  // namespace sql

#endif  // SQL_ENGINE_PLAN_BIND_CAST_CALL_H_
