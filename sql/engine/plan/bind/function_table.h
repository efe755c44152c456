// Binds a function in FROM. A result of a record type is expanded into its fields.
#ifndef SQL_ENGINE_PLAN_BIND_FUNCTION_TABLE_H_
#define SQL_ENGINE_PLAN_BIND_FUNCTION_TABLE_H_

#include "absl/status/statusor.h"
#include "sql/engine/plan/bind/query_binder.h"

namespace sql {

// `scope` holds the names that the arguments may use. Completes `range`, the function's FROM entry.
absl::StatusOr<Query> BindFunctionTable(Binding* binding, const Scope& scope,
                                        const syntax::FunctionTable& node,
                                        Scope::TableEntry* range);

}  // namespace sql

#endif  // SQL_ENGINE_PLAN_BIND_FUNCTION_TABLE_H_
