// Binds the body of an SQL function in place of its call in FROM, as if it were a LATERAL subquery.
//
// The body reads the arguments where it has its parameters. It finds its names and has its rights
// as it would in a call: along the caller's search path, and as the current user.
#ifndef SQL_ENGINE_PLAN_BIND_INLINED_TABLE_H_
#define SQL_ENGINE_PLAN_BIND_INLINED_TABLE_H_

#include <optional>
#include <vector>

#include "absl/status/statusor.h"
#include "sql/engine/plan/binding.h"
#include "sql/engine/plan/trees/logical.h"

namespace sql {

struct InlinedTable {
  logical::RelationPtr rows;
  ExpressionPtr value;                     // One result of the function, on `rows`.
  std::vector<ExpressionPtr> fields = {};  // Its fields, if the body has a column for each.
};

// Returns nullopt if the call must stay. Errors get `position`.
absl::StatusOr<std::optional<InlinedTable>> InlineTable(Binding* binding, const Call& call,
                                                        int position);

}  // namespace sql

#endif  // SQL_ENGINE_PLAN_BIND_INLINED_TABLE_H_
