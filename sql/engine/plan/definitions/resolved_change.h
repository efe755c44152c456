// Converts between an INSERT, UPDATE or DELETE and the form in which a routine's body stores it
// (sql/engine/syntax/trees/resolved.h). The expressions and queries move, and keep their addresses.
#ifndef SQL_ENGINE_PLAN_DEFINITIONS_RESOLVED_CHANGE_H_
#define SQL_ENGINE_PLAN_DEFINITIONS_RESOLVED_CHANGE_H_

#include "absl/status/statusor.h"
#include "sql/engine/catalog/catalog.h"
#include "sql/engine/plan/definitions/definition_binder.h"
#include "sql/engine/syntax/trees/resolved.h"

namespace sql {

// Resolves a parsed statement. Fails with 0A000 for what the stored form cannot express.
absl::StatusOr<Definition> ResolveChange(const DefinitionSource& source,
                                         syntax::Statement statement);
// Binds an INSERT, UPDATE or DELETE, and drops its plan.
absl::Status BindChange(Binding* binding, const syntax::Statement& statement);
// Returns the statement to plan, with the names that its table and columns have in `catalog`.
syntax::Statement StatementOfChange(const Catalog& catalog, syntax::ResolvedChange change);

}  // namespace sql

#endif  // SQL_ENGINE_PLAN_DEFINITIONS_RESOLVED_CHANGE_H_
