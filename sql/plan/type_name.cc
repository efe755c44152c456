#include "sql/plan/type_name.h"

#include "sql/expression/object_lookup.h"
#include "sql/types/error.h"
#include "sql/types/modifier.h"

namespace sql {

absl::StatusOr<Type> BindType(const syntax::TypeName& name) {
  absl::StatusOr<Type> type = RequireType(name);
  if (!type.ok()) return At(name.position, type.status());
  const absl::StatusOr<int32_t> modifier = MakeModifier(type->id, name.modifiers);
  if (!modifier.ok()) return At(name.position, modifier.status());
  type->modifier = *modifier;
  return type;
}

}  // namespace sql
