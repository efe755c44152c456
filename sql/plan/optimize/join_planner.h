// JoinPlanner: chooses the join order and the algorithm for each join.
//
// With statistics, join_order.h searches for the cheapest order. Otherwise, and for very many
// inputs, the planner starts with the smallest input and repeatedly adds the cheapest to join.
// The algorithms are lookup join through an index, merge join if
// both sides are sorted by their keys, in-memory hash join, and nested loop if there is no equality
// condition.
#ifndef SQL_PLAN_OPTIMIZE_JOIN_PLANNER_H_
#define SQL_PLAN_OPTIMIZE_JOIN_PLANNER_H_

#include <cstddef>
#include <optional>
#include <vector>

#include "sql/plan/conditions.h"
#include "sql/plan/logical.h"
#include "sql/plan/optimize/join_order.h"
#include "sql/plan/optimize/join_way.h"
#include "sql/plan/optimize/physical_planner.h"

namespace sql {

class JoinPlanner {
 public:
  explicit JoinPlanner(PhysicalPlanner* planner) : planner_(*planner) {}

  Step Build(const logical::Join& join, const Wanted& wanted);
  Step Build(const logical::PairJoin& join, const Wanted& wanted);

 private:
  using Right = JoinSide;
  using Input = JoinInput;
  using Condition = JoinCondition;
  using Way = JoinWay;

  void Collect(const logical::Join& join);
  Step JoinAll(const Wanted& wanted);
  Step Abandon();
  size_t ChooseFirst(const Wanted& wanted) const;
  size_t ChooseNext(double rows) const;
  Step Begin(Input* input, const Wanted& wanted);
  Step Add(Step left, Input* input, const AttributeSet& wanted);
  // Returns the conditions that become testable once `input` is joined.
  Conditions ConditionsWith(const Input& input) const;
  AttributeSet StillWanted(const AttributeSet& wanted) const;

  Step Join(JoinKind kind, Step left, const Right& right, Conditions conditions,
            const AttributeSet& wanted);
  Step Lookup(JoinKind kind, Step left, const Right& right, const Way& way,
              const Conditions& conditions, const AttributeSet& wanted);
  // Plans the hash join that replaces the lookups if the left rows turn out to be many.
  void AddFallback(const Step& left, const Right& right, Conditions conditions,
                   const Layout& columns, LookupJoinPlan* plan);
  // Parts a filtered scan into the scan and its conditions.
  static Right RightSide(const logical::Relation& relation);
  // If the right side is a system view that should be looked up for each left row, returns the rows
  // that match one left row. Otherwise returns null.
  logical::RelationPtr ViewToLookUp(JoinKind kind, const Plan& left, const Right& right,
                                    const Conditions& conditions) const;
  // Plans a merge join if both sides are sorted by the join keys. Otherwise returns nullopt and
  // leaves `left` unchanged.
  std::optional<Step> Merge(JoinKind kind, Step* left, const Right& right,
                            const Conditions& conditions, const Wanted& wanted, double rows);
  Step HashOrLoop(JoinKind kind, Step left, Step right, Conditions conditions, double rows);

  PhysicalPlanner& planner_;
  std::vector<Input> inputs_;
  std::vector<Condition> conditions_;
  AttributeSet joined_;
  AttributeSet fixed_;              // The columns that are equated with constants.
  std::vector<OrderColumn> order_;  // The preferred order of the result.
};

}  // namespace sql

#endif  // SQL_PLAN_OPTIMIZE_JOIN_PLANNER_H_
