// The bodies of routines in the language SQL. Their statements get the arguments as $1, $2 and so
// on. A parameter's name means the same, unless a column has that name.
#ifndef SQL_ENGINE_PLAN_DEFINITIONS_SQL_BODY_H_
#define SQL_ENGINE_PLAN_DEFINITIONS_SQL_BODY_H_

#include <vector>

#include "absl/status/statusor.h"
#include "sql/engine/catalog/objects/routine.h"
#include "sql/engine/expression/function.h"
#include "sql/engine/plan/definitions/definition_binder.h"
#include "sql/engine/syntax/trees/routine_statement.h"
#include "sql/engine/syntax/trees/statement.h"

namespace sql {

// Parses a text body, or decodes a resolved one. RETURN becomes SELECT.
absl::StatusOr<std::vector<syntax::Statement>> OpenSqlBody(const Catalog& catalog,
                                                           const Routine& routine);
// Resolves a statement of BEGIN ATOMIC, or a RETURN. `source.parameters` are the routine's.
absl::StatusOr<Definition> ResolveBodyStatement(const DefinitionSource& source,
                                                const Routine& routine,
                                                const syntax::BodyStatement& written);

// Builds the function's result from the columns of its last statement. Fails with 42P13 if they do
// not fit. The result must not be `void`.
absl::StatusOr<ExpressionPtr> BindSqlResult(Resolver* resolver, const Function& function,
                                            std::vector<ExpressionPtr> columns);
// Whether the columns are the fields of that result, which then has them as its parts.
bool AreFieldsOfResult(const Function& function, const std::vector<ExpressionPtr>& columns);
// Returns that error for a last statement that returns no rows.
absl::Status MissingSqlResult(const Function& function);

}  // namespace sql

#endif  // SQL_ENGINE_PLAN_DEFINITIONS_SQL_BODY_H_
