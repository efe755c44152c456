// JoinPlanner: chooses the join order and the algorithm for each join.
//
// The search is greedy. It starts with the input that has the fewest rows and repeatedly adds the
// input that is cheapest to join. The algorithms are lookup join through an index, merge join if
// both sides are sorted by their keys, in-memory hash join, and nested loop if there is no equality
// condition.
#ifndef SQL_PLAN_OPTIMIZE_JOIN_PLANNER_H_
#define SQL_PLAN_OPTIMIZE_JOIN_PLANNER_H_

#include <cstddef>
#include <optional>
#include <vector>

#include "sql/plan/conditions.h"
#include "sql/plan/logical.h"
#include "sql/plan/optimize/physical_planner.h"

namespace sql {

class JoinPlanner {
 public:
  explicit JoinPlanner(PhysicalPlanner* planner) : planner_(*planner) {}

  Step Build(const logical::Join& join, const Wanted& wanted);
  Step Build(const logical::PairJoin& join, const Wanted& wanted);

 private:
  // The right side of a join: a table or any other relation.
  struct Right {
    const logical::Relation* relation = nullptr;
    const logical::Scan* scan = nullptr;  // Null unless the relation is a stored table.
    Conditions conditions = {};           // The conditions that refer only to this side.
  };
  struct Input {
    Right right;
    AttributeSet outer = {};  // Lateral references to inputs that must be joined first.
    double rows = 0;
    bool joined = false;
  };
  struct Condition {
    ExpressionPtr expression;
    AttributeSet attributes;  // The input attributes that the condition uses.
    bool used = false;
  };
  // A candidate join method with its estimates.
  struct Way {
    std::optional<AccessPath> lookup = {};
    double rows = 0;
    double cost = 0;
    bool many_to_many = false;  // It uses neither a unique key nor an index.
  };

  void Collect(const logical::Join& join);
  Step JoinAll(const Wanted& wanted);
  Step Abandon();
  // Whether all columns of the wanted order belong to this input's table.
  static bool GivesOrder(const Input& input, const Wanted& wanted);
  size_t ChooseFirst(const Wanted& wanted) const;
  size_t ChooseNext(double rows) const;
  Step Begin(Input* input, const Wanted& wanted);
  Step Add(Step left, Input* input, const AttributeSet& wanted);
  Conditions TakeConditions(const AttributeSet& there);
  // Returns the conditions that become testable once `input` is joined.
  Conditions ConditionsWith(const Input& input) const;
  AttributeSet StillWanted(const AttributeSet& wanted) const;

  Way FindWay(JoinKind kind, double left_rows, const Right& right, const Conditions& conditions,
              const AttributeSet& wanted) const;
  Step Join(JoinKind kind, Step left, const Right& right, Conditions conditions,
            const AttributeSet& wanted);
  Step Lookup(JoinKind kind, Step left, const Right& right, const Way& way,
              const AttributeSet& wanted);
  // Parts a filtered scan into the scan and its conditions.
  static Right RightSide(const logical::Relation& relation);
  // If the right side is a system view that should be looked up for each left row, returns the rows
  // that match one left row. Otherwise returns null.
  logical::RelationPtr ViewToLookUp(JoinKind kind, const Plan& left, const Right& right,
                                    const Conditions& conditions) const;
  // Plans a merge join if both sides are sorted by the join keys. Otherwise returns nullopt and
  // leaves `left` unchanged.
  std::optional<Step> Merge(JoinKind kind, Step* left, const Right& right,
                            const Conditions& conditions, const Wanted& wanted);
  Step HashOrLoop(JoinKind kind, Step left, Step right, Conditions conditions, double rows);

  PhysicalPlanner& planner_;
  std::vector<Input> inputs_;
  std::vector<Condition> conditions_;
  AttributeSet joined_;
  std::vector<OrderColumn> order_;  // The preferred order of the result.
};

}  // namespace sql

#endif  // SQL_PLAN_OPTIMIZE_JOIN_PLANNER_H_
