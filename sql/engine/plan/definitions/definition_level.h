// The level that a definition needs, so that every node of the cluster can bind it (UP-LEVEL).
#ifndef SQL_ENGINE_PLAN_DEFINITIONS_DEFINITION_LEVEL_H_
#define SQL_ENGINE_PLAN_DEFINITIONS_DEFINITION_LEVEL_H_

#include "absl/status/statusor.h"
#include "sql/engine/catalog/catalog.h"
#include "sql/engine/catalog/records/record_level.h"
#include "sql/engine/plan/definitions/definition_binder.h"

namespace sql {

// `definition` must be resolved.
absl::StatusOr<LevelNeed> NeedOfDefinition(const Catalog& catalog, const Definition& definition,
                                           const ExpressionPlace& place);
// The same for a statement of BEGIN ATOMIC, or the expression of RETURN.
absl::StatusOr<LevelNeed> NeedOfBodyStatement(const DefinitionSource& source,
                                              const Definition& definition);
// The level from which a stored object may name `type`, which is the row type of a system view.
runtime::Level SinceOfSystemRowType(const Catalog& catalog, const Type& type);

}  // namespace sql

#endif  // SQL_ENGINE_PLAN_DEFINITIONS_DEFINITION_LEVEL_H_
