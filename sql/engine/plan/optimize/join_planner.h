// JoinPlanner: chooses the join order and the algorithm for each join.
//
// With statistics, join_order.h searches for the cheapest order. Otherwise, and for very many
// inputs, the planner starts with the smallest input and repeatedly adds the cheapest to join.
// The algorithms are lookup join through an index or into a subquery (joined_subquery.h), merge
// join if both sides are sorted by their keys, in-memory hash join, and nested loop if there is no
// equality condition.
#ifndef SQL_ENGINE_PLAN_OPTIMIZE_JOIN_PLANNER_H_
#define SQL_ENGINE_PLAN_OPTIMIZE_JOIN_PLANNER_H_

#include <cstddef>
#include <optional>
#include <vector>

#include "sql/engine/plan/conditions/conditions.h"
#include "sql/engine/plan/optimize/efforts.h"
#include "sql/engine/plan/optimize/join_order.h"
#include "sql/engine/plan/optimize/join_way.h"
#include "sql/engine/plan/optimize/physical_planner.h"
#include "sql/engine/plan/trees/logical.h"

namespace sql {

class JoinPlanner {
 public:
  // An object serves one call.
  explicit JoinPlanner(PhysicalPlanner* planner, SearchDepth depth = SearchDepth::kPlan)
      : planner_(*planner), depth_(depth) {}

  Step Build(const logical::Join& join, const Wanted& wanted);
  Step Build(const logical::PairJoin& join, const Wanted& wanted);
  // These build nothing. `wanted_share` is the part of the join's rows that `wanted.rows` are.
  Effort Estimate(const logical::Join& join, const Wanted& wanted, double wanted_share);
  Effort Estimate(const logical::PairJoin& join, const Wanted& wanted);

 private:
  using Right = JoinSide;
  using Input = JoinInput;
  using Condition = JoinCondition;
  using Way = JoinWay;

  // A PairJoin, with its sides in the order in which they are read.
  struct Pair {
    JoinKind kind = JoinKind::kLeft;
    logical::RelationPtr outer;
    logical::RelationPtr inner;
    Conditions conditions;
    bool is_unused = false;  // The rows of `outer` are the result, and the rest is not set.
    bool is_lateral = false;
    Right right = {};
    Wanted below = {};  // What `outer` is asked for.
  };

  void Collect(const logical::Join& join, const AttributeSet& wanted);
  void CountInputs();
  void MarkJoined(Input* input);
  Effort EstimateAlone(const Input& input, Wanted wanted) const;
  Step JoinAll(const Wanted& wanted);
  Step Abandon();
  size_t ChooseFirst(const Wanted& wanted) const;
  size_t ChooseNext(double rows) const;
  Step Begin(Input* input, const Wanted& wanted);
  Step Add(Step left, Input* input, const AttributeSet& wanted);
  // Returns the conditions that become testable once `input` is joined.
  Conditions ConditionsWith(const Input& input) const;
  AttributeSet StillWanted(const AttributeSet& wanted) const;

  Pair SidesOf(const logical::PairJoin& join, const Wanted& wanted) const;
  // Plans the rows of one side that satisfy its own conditions.
  Step Read(const Right& side, const Wanted& wanted);
  Step Lateral(JoinKind kind, Step left, const logical::RelationPtr& right, Conditions conditions,
               const AttributeSet& wanted);
  Step LookUpInSubquery(JoinKind kind, const Step& left, const Right& right, const Way& way,
                        const Conditions& conditions, const AttributeSet& wanted);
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
  const SearchDepth depth_;
  std::vector<Input> inputs_;
  std::vector<Condition> conditions_;
  AttributeSet joined_;
  AttributeSet fixed_;              // The columns that are equated with constants.
  std::vector<OrderColumn> order_;  // The preferred order of the result.
};

}  // namespace sql

#endif  // SQL_ENGINE_PLAN_OPTIMIZE_JOIN_PLANNER_H_
