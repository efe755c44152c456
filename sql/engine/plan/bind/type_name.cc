#include "sql/engine/plan/bind/type_name.h"

#include "absl/strings/str_cat.h"
#include "sql/engine/expression/functions/objects/object_lookup.h"
#include "sql/engine/types/error.h"
#include "sql/engine/types/modifier.h"

namespace sql {

absl::StatusOr<Type> BindType(const Catalog& catalog, const syntax::TypeName& name) {
  if (name.name.empty()) return name.resolved;
  absl::StatusOr<Type> type = RequireType(name, &catalog);
  if (!type.ok()) return At(name.position, type.status());
  if (type->definition || IsVector(*type)) {
    if (name.modifiers.empty()) return type;
    return SqlError(
        sqlstate::kSyntaxError,
        absl::StrCat("type modifier is not allowed for type \"", name.name.back(), "\""),
        name.position);
  }
  const absl::StatusOr<int32_t> modifier = MakeModifier(type->id, name.modifiers);
  if (!modifier.ok()) return At(name.position, modifier.status());
  type->modifier = *modifier;
  return type;
}

}  // namespace sql
