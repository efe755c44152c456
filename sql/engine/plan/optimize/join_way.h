// The estimates for one join, and the choice between lookups and a scan of its right side.
#ifndef SQL_ENGINE_PLAN_OPTIMIZE_JOIN_WAY_H_
#define SQL_ENGINE_PLAN_OPTIMIZE_JOIN_WAY_H_

#include <cstddef>
#include <memory>
#include <optional>

#include "sql/engine/plan/binding.h"
#include "sql/engine/plan/conditions/conditions.h"
#include "sql/engine/plan/optimize/access_path.h"
#include "sql/engine/plan/optimize/joined_subquery.h"
#include "sql/engine/plan/trees/logical.h"

namespace sql {

// The right side of a join: a table or any other relation.
struct JoinSide {
  const logical::Relation* relation = nullptr;
  const logical::Scan* scan = nullptr;  // Null unless the relation is a stored table.
  Conditions conditions = {};           // The conditions that refer only to this side.
  // Set if the side is more than a table, and rows can be looked up in it.
  std::shared_ptr<JoinedSubquery> subquery = {};
  // The reader takes only the first joined rows. The left rows are then not known beforehand, so
  // they cannot filter a scan of this side.
  bool under_limit = false;

  // Whether an index may give it an order, or spare it the rows that its reader does not take.
  bool can_stop_early() const { return scan != nullptr || subquery != nullptr; }
};

// Estimates the wanted rows of a side that can stop early.
Effort EffortInOrder(const JoinSide& side, const Wanted& wanted);

struct JoinWay {
  std::optional<AccessPath> lookup = {};
  size_t lookups_max = 0;    // After this number, the lookups have cost as much as a scan.
  bool first_match = false;  // Each lookup stops at its first row.
  bool searches = false;     // Without `lookup`, it searches the table (search_joins.h).
  double rows = 0;
  double cost = 0;
  double unfiltered = 0;  // The further cost of a scan if no filter drops rows without a partner.
  bool many_to_many = false;                    // It uses neither a unique key nor an index.
  const SubqueryLookup* in_subquery = nullptr;  // If set, it runs for each left row.
};

// `fixed` are the columns of both sides that other conditions equate with constants.
JoinWay FindWay(const Binding& binding, JoinKind kind, double left_rows, const JoinSide& right,
                const Conditions& conditions, const AttributeSet& wanted,
                const AttributeSet& fixed);

}  // namespace sql

#endif  // SQL_ENGINE_PLAN_OPTIMIZE_JOIN_WAY_H_
