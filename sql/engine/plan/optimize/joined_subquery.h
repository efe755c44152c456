// JoinedSubquery: a side of a join that is more than a table, and the lookups into it.
//
// A lookup runs the subquery for one left row. The conditions of the join are pushed into a copy of
// the subquery, in which the left row's columns are outer references. So they reach an index
// through whatever a condition can pass: joins, set operations, groups, DISTINCT and windows.
//
// Owner: the JoinSide of one JoinPlanner.
#ifndef SQL_ENGINE_PLAN_OPTIMIZE_JOINED_SUBQUERY_H_
#define SQL_ENGINE_PLAN_OPTIMIZE_JOINED_SUBQUERY_H_

#include <list>
#include <memory>
#include <optional>
#include <utility>
#include <vector>

#include "sql/engine/plan/conditions/conditions.h"
#include "sql/engine/plan/optimize/efforts.h"
#include "sql/engine/plan/optimize/physical_planner.h"
#include "sql/engine/plan/trees/logical.h"

namespace sql {

struct SubqueryLookup {
  logical::RelationPtr rows;  // Those for one left row.
  Conditions rest;            // The conditions that the join must still test.
  double row_count = 0;
  double cost = 0;
};

class JoinedSubquery {
 public:
  // Returns null unless the rows of `relation` that satisfy `own` may be computed again and again.
  // `read` has the attributes that the join and its reader need.
  static std::shared_ptr<JoinedSubquery> Of(PhysicalPlanner* planner,
                                            const logical::RelationPtr& relation,
                                            const Conditions& own, const AttributeSet& read,
                                            SearchDepth depth);
  JoinedSubquery(PhysicalPlanner* planner, logical::RelationPtr rows, AttributeSet read,
                 SearchDepth depth)
      : planner_(*planner), rows_(std::move(rows)), read_(std::move(read)), depth_(depth) {}

  // These estimate a single run, for all rows or for the first ones in an order.
  const Effort& whole();
  Effort InOrder(const std::vector<OrderColumn>& order, double rows) const;
  // Whether a scan takes a stronger lock than that of a plain read.
  bool locks_rows() const;

  // Returns null if no condition can enter the subquery. The result lives as long as this object.
  const SubqueryLookup* LookupFor(const Conditions& conditions);
  // Estimates a lookup that ends at its first row.
  double CostOfFirstRow(const SubqueryLookup& lookup) const;

 private:
  PhysicalPlanner& planner_;
  const logical::RelationPtr rows_;
  const AttributeSet read_;
  const SearchDepth depth_;
  std::optional<Effort> whole_;
  std::list<std::pair<Conditions, SubqueryLookup>> lookups_;
};

// Whether it is safe to run the relation several times, and each run may cost less than the whole.
bool CanRunInParts(const logical::RelationPtr& relation);

// Returns a LATERAL subquery with those `conditions` of its join that it can test. It removes them.
logical::RelationPtr NarrowedLateral(const logical::RelationPtr& relation, Conditions* conditions,
                                     Estimator* estimator);

}  // namespace sql

#endif  // SQL_ENGINE_PLAN_OPTIMIZE_JOINED_SUBQUERY_H_
