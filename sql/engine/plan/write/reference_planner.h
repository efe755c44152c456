// Plans the work on a foreign key's child table: the search for rows, and the referential actions.
//
// Each plan joins the child with a list of keys, which it reads from working table 0. It uses an
// index on the referencing columns if there is one, and otherwise scans the child once.
//
// The reference keeps its plans, which depend on no statistics. Call these on the catalog's loop.
#ifndef SQL_ENGINE_PLAN_WRITE_REFERENCE_PLANNER_H_
#define SQL_ENGINE_PLAN_WRITE_REFERENCE_PLANNER_H_

#include <cstddef>
#include <memory>

#include "absl/status/statusor.h"
#include "sql/engine/catalog/catalog.h"
#include "sql/engine/plan/definitions/table_rules.h"
#include "sql/engine/plan/trees/plan.h"

namespace sql {

struct ReferencePlan : Plan {
  size_t variables = 0;  // A run needs this many, as for a lateral join into partitions.
};
using ReferencePlanPtr = std::shared_ptr<const ReferencePlan>;

// The plan returns each of the keys that a child row references.
absl::StatusOr<ReferencePlanPtr> PlanChildSearch(const Catalog& catalog,
                                                 const BoundReference& reference);

// Plans CASCADE, SET NULL or SET DEFAULT. With `on_update`, each key is followed by its new value.
absl::StatusOr<ReferencePlanPtr> PlanReferentialAction(const Catalog& catalog,
                                                       const BoundReference& reference,
                                                       bool on_update);

}  // namespace sql

#endif  // SQL_ENGINE_PLAN_WRITE_REFERENCE_PLANNER_H_
