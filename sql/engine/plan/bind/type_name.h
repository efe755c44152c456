// Resolves a parsed type name to a Type.
#ifndef SQL_ENGINE_PLAN_BIND_TYPE_NAME_H_
#define SQL_ENGINE_PLAN_BIND_TYPE_NAME_H_

#include "absl/status/statusor.h"
#include "sql/engine/catalog/catalog.h"
#include "sql/engine/syntax/trees/expression.h"
#include "sql/engine/types/type.h"

namespace sql {

// Fails with 42704 for an unknown type, and with 22023 for an invalid modifier.
absl::StatusOr<Type> BindType(const Catalog& catalog, const syntax::TypeName& name);

}  // namespace sql

#endif  // SQL_ENGINE_PLAN_BIND_TYPE_NAME_H_
