// Searches for the cheapest order of an inner join, by dynamic programming over sets of inputs.
//
// Each step joins one more input to the rows so far. A cross product is tried only if no condition
// leads to another input. Of the sets of each size, the 70 cheapest go on, which is all of them for
// up to eight inputs.
#ifndef SQL_ENGINE_PLAN_OPTIMIZE_JOIN_ORDER_H_
#define SQL_ENGINE_PLAN_OPTIMIZE_JOIN_ORDER_H_

#include <cstddef>
#include <cstdint>
#include <optional>
#include <vector>

#include "sql/engine/plan/optimize/join_way.h"
#include "sql/engine/plan/optimize/physical_planner.h"

namespace sql {

struct JoinInput {
  JoinSide right;
  logical::RelationPtr source = {};  // It holds `right.relation`.
  AttributeSet outer = {};           // Lateral references to inputs that must be joined first.
  double rows = 0;
  bool joined = false;

  // Whether the order is not empty, and all its columns belong to this input's tables.
  bool GivesOrder(const std::vector<OrderColumn>& order) const;
};

struct JoinCondition {
  ExpressionPtr expression;
  AttributeSet attributes;  // The input attributes that the condition uses.
  // If not 0, it is one of the equalities between all columns of a group. The columns that are
  // already joined are equal, so each join needs only one of these.
  size_t group = 0;
  uint32_t equated_inputs = 0;  // CompleteEqualities() sets a bit for each input of an equality.
};

// Finds the groups of three or more equal columns, and adds a = c to a = b and b = c.
void CompleteEqualities(const std::vector<JoinInput>& inputs,
                        std::vector<JoinCondition>* conditions);
// Returns the conditions that a join must test to get from the attributes `before` to `after`.
Conditions ConditionsBetween(const std::vector<JoinCondition>& conditions,
                             const AttributeSet& before, const AttributeSet& after);

struct JoinOrder {
  std::vector<size_t> inputs;
  // Set if the first input is read in the wanted order: how many of its rows are needed.
  std::optional<double> first_rows = {};
};

// Returns nullopt if there are no statistics, or more than 12 inputs.
std::optional<JoinOrder> SearchJoinOrder(const Binding& binding,
                                         const std::vector<JoinInput>& inputs,
                                         const std::vector<JoinCondition>& conditions,
                                         const AttributeSet& fixed, const Wanted& wanted);

}  // namespace sql

#endif  // SQL_ENGINE_PLAN_OPTIMIZE_JOIN_ORDER_H_
