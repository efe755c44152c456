#include "sql/engine/plan/optimize/join_order.h"

#include <algorithm>
#include <cstdint>
#include <iterator>
#include <map>
#include <utility>

#include "runtime/tasks/interrupt.h"
#include "sql/engine/plan/estimates/estimates.h"
#include "sql/engine/plan/optimize/column_costs.h"
#include "sql/engine/plan/optimize/join_keys.h"

namespace sql {
namespace {

constexpr size_t kSearchedInputsMax = 12;
constexpr size_t kSetsKept = 70;

// The cheapest known way to join some of the inputs.
struct PartialJoin {
  JoinOrder order = {};
  uint32_t members = 0;
  AttributeSet attributes = {};
  double rows = 0;
  double cost = 0;
};

class JoinSearch {
 public:
  JoinSearch(const Binding* binding, const std::vector<JoinInput>* inputs,
             const std::vector<JoinCondition>* conditions, const AttributeSet* fixed,
             AttributeSet read)
      : binding_(*binding),
        inputs_(*inputs),
        conditions_(*conditions),
        fixed_(*fixed),
        read_(std::move(read)) {
    for (const JoinCondition& condition : conditions_) read_.AddAll(condition.attributes);
  }

  // Begins with all rows of the input.
  PartialJoin Begin(size_t first) const {
    const JoinSide& side = inputs_[first].right;
    PartialJoin join{.order = {{first}},
                     .members = uint32_t{1} << first,
                     .attributes = side.relation->attributes,
                     .rows = inputs_[first].rows};
    if (side.subquery != nullptr) {
      join.cost = side.subquery->whole().cost;
    } else if (side.scan == nullptr) {
      join.cost = binding_.estimator().RowsOf(*side.relation);
    } else {
      const AccessPath all = ChooseAccess({.table = side.scan->table,
                                           .conditions = side.conditions,
                                           .wanted = read_,
                                           .may_unite = true});
      join.cost = CostForJoin(*side.scan, all);
    }
    return join;
  }
  // Begins with `share` of an input's rows, which come in `order`. Fails if no index has that
  // order.
  std::optional<PartialJoin> BeginInOrder(size_t first, const std::vector<OrderColumn>& order,
                                          double share) const {
    const JoinSide& side = inputs_[first].right;
    PartialJoin join = Begin(first);
    join.rows = std::max(1.0, join.rows * share);
    const Effort effort = EffortInOrder(side, {read_, order, join.rows});
    if (!effort.ordered) return std::nullopt;
    join.cost = effort.cost;
    join.order.first_rows = join.rows;
    return join;
  }

  // Returns the cheapest join of all inputs that starts with one of `joins`.
  std::optional<PartialJoin> Complete(std::vector<PartialJoin> joins) const {
    for (size_t size = 1; size < inputs_.size(); ++size) {
      std::map<uint32_t, PartialJoin> best;
      for (const PartialJoin& join : joins) {
        if (runtime::Interrupted()) return std::nullopt;
        for (const size_t next : Candidates(join)) {
          PartialJoin longer = Extend(join, next);
          const auto [known, is_new] = best.try_emplace(longer.members, longer);
          if (longer.cost < known->second.cost) known->second = std::move(longer);
        }
      }
      joins.clear();
      for (auto& [members, join] : best) joins.push_back(std::move(join));
      std::ranges::sort(joins, {},
                        [](const PartialJoin& join) { return std::pair(join.cost, join.members); });
      joins.resize(std::min(joins.size(), kSetsKept));
    }
    if (joins.empty()) return std::nullopt;
    return std::move(joins.front());
  }

 private:
  // The conditions that can be tested once the input is joined.
  Conditions ConditionsFor(const PartialJoin& join, const JoinInput& input) const {
    AttributeSet there = join.attributes;
    there.AddAll(input.right.relation->attributes);
    return ConditionsBetween(conditions_, join.attributes, there);
  }

  std::vector<size_t> Candidates(const PartialJoin& join) const {
    std::vector<size_t> connected;
    std::vector<size_t> others;
    bool has_subquery = false;
    for (size_t i = 0; i < inputs_.size(); ++i) {
      const JoinInput& input = inputs_[i];
      if ((join.members >> i & 1) != 0 || !join.attributes.HasAll(input.outer)) continue;
      // Correlated subqueries run in their written order, because one may guard the next.
      if (!input.outer.empty() &&
          std::holds_alternative<logical::Subquery>(input.right.relation->node) &&
          std::exchange(has_subquery, true))
        continue;
      const bool is_product =
          input.outer.empty() && input.rows >= 2 && ConditionsFor(join, input).empty();
      (is_product ? others : connected).push_back(i);
    }
    return connected.empty() ? others : connected;
  }

  PartialJoin Extend(PartialJoin join, size_t next) const {
    const JoinInput& input = inputs_[next];
    const Conditions conditions = ConditionsFor(join, input);
    if (input.outer.empty()) {
      JoinSide right = input.right;
      right.under_limit =
          join.order.first_rows && *join.order.first_rows < inputs_[join.order.inputs.front()].rows;
      const JoinWay way =
          FindWay(binding_, JoinKind::kInner, join.rows, right, conditions, read_, fixed_);
      join.cost += way.cost;
      join.rows = way.rows;
    } else {
      join.cost += join.rows * (kRoundTripCost + input.rows);
      join.rows = std::max(1.0, join.rows * input.rows * binding_.estimator().ShareOf(conditions));
    }
    join.cost += join.rows;
    join.order.inputs.push_back(next);
    join.members |= uint32_t{1} << next;
    join.attributes.AddAll(input.right.relation->attributes);
    return join;
  }

  const Binding& binding_;
  const std::vector<JoinInput>& inputs_;
  const std::vector<JoinCondition>& conditions_;
  const AttributeSet& fixed_;
  AttributeSet read_;
};

// Returns the operands if the condition equates two columns of one type, and else nothing.
std::vector<ExpressionPtr> EquatedColumns(const JoinCondition& condition) {
  if (!IsEquality(condition.expression)) return {};
  std::vector<ExpressionPtr> sides = PartsOf(*condition.expression);
  const bool alike = As<ColumnRef>(sides[0]) != nullptr && As<ColumnRef>(sides[1]) != nullptr &&
                     SameKind(sides[0]->type, sides[1]->type) &&
                     sides[0]->type.collation == sides[1]->type.collation;
  return alike ? sides : std::vector<ExpressionPtr>();
}

// Puts the condition at `first` and all equalities that are linked to it into one group.
void CompleteGroup(const std::vector<JoinInput>& inputs, size_t first,
                   std::vector<JoinCondition>* conditions) {
  const ExpressionPtr model = (*conditions)[first].expression;
  const Type type = PartsOf(*model)[0]->type;
  AttributeSet members = (*conditions)[first].attributes;
  std::map<Attribute, ExpressionPtr> columns;
  std::vector<size_t> linked;
  for (size_t before = SIZE_MAX; before != linked.size();) {
    before = linked.size();
    linked.clear();
    for (size_t i = 0; i < conditions->size(); ++i) {
      const JoinCondition& condition = (*conditions)[i];
      if (!condition.attributes.HasAnyOf(members)) continue;
      const std::vector<ExpressionPtr> sides = EquatedColumns(condition);
      if (sides.empty() || !SameKind(sides[0]->type, type) ||
          sides[0]->type.collation != type.collation)
        continue;
      linked.push_back(i);
      members.AddAll(condition.attributes);
      for (const ExpressionPtr& side : sides) columns[As<ColumnRef>(side)->slot] = side;
    }
  }
  // Two columns of one input would not be known to be equal before the first join.
  const auto owners = std::ranges::count_if(inputs, [&members](const JoinInput& input) {
    return input.right.relation->attributes.HasAnyOf(members);
  });
  if (columns.size() < 3 || owners != std::ssize(columns)) return;
  for (const size_t i : linked) (*conditions)[i].group = first + 1;
  for (auto a = columns.begin(); a != columns.end(); ++a) {
    for (auto b = std::next(a); b != columns.end(); ++b) {
      ExpressionPtr equal = WithParts(*model, {a->second, b->second});
      AttributeSet both = AttributesOf(*equal);
      conditions->push_back(
          {.expression = std::move(equal), .attributes = std::move(both), .group = first + 1});
    }
  }
}

}  // namespace

// Precondition: the columns have one type and collation, so that their equality is transitive.
void CompleteEqualities(const std::vector<JoinInput>& inputs,
                        std::vector<JoinCondition>* conditions) {
  if (inputs.size() < 3 || inputs.size() > kSearchedInputsMax) return;
  for (size_t i = 0, written = conditions->size(); i < written && !runtime::Interrupted(); ++i) {
    const JoinCondition& condition = (*conditions)[i];
    if (condition.group == 0 && !EquatedColumns(condition).empty())
      CompleteGroup(inputs, i, conditions);
  }
  for (JoinCondition& condition : *conditions) {
    if (!IsEquality(condition.expression)) continue;
    for (size_t i = 0; i < inputs.size(); ++i) {
      if (inputs[i].right.relation->attributes.HasAnyOf(condition.attributes))
        condition.equated_inputs |= uint32_t{1} << i;
    }
  }
}

Conditions ConditionsBetween(const std::vector<JoinCondition>& conditions,
                             const AttributeSet& before, const AttributeSet& after) {
  std::vector<const JoinCondition*> due;
  for (const JoinCondition& condition : conditions) {
    if (after.HasAll(condition.attributes) && !before.HasAll(condition.attributes))
      due.push_back(&condition);
  }
  // The columns of a composite key are estimated together only if they come from the same two
  // inputs. So each group prefers an equality between inputs that another equality joins too.
  const auto has_companion = [&due](const JoinCondition* one) {
    return std::ranges::any_of(due, [one](const JoinCondition* other) {
      return other->group != one->group && other->equated_inputs == one->equated_inputs;
    });
  };
  Conditions found;
  std::vector<size_t> groups;
  for (const JoinCondition* condition : due) {
    if (const size_t group = condition->group; group != 0) {
      if (std::ranges::count(groups, group) > 0) continue;
      groups.push_back(group);
      const auto preferred = std::ranges::find_if(
          due, [&](const JoinCondition* one) { return one->group == group && has_companion(one); });
      if (preferred != due.end()) condition = *preferred;
    }
    found.push_back(condition->expression);
  }
  return found;
}

bool JoinInput::GivesOrder(const std::vector<OrderColumn>& order) const {
  return !order.empty() && right.can_stop_early() &&
         std::ranges::all_of(order, [this](const OrderColumn& column) {
           return right.relation->attributes.Has(column.attribute);
         });
}

// Precondition: an input comes after those that it reads, and subqueries keep their order.
std::optional<JoinOrder> SearchJoinOrder(const Binding& binding,
                                         const std::vector<JoinInput>& inputs,
                                         const std::vector<JoinCondition>& conditions,
                                         const AttributeSet& fixed, const Wanted& wanted) {
  if (!binding.estimator().informed() || inputs.size() > kSearchedInputsMax) return std::nullopt;
  const JoinSearch search(&binding, &inputs, &conditions, &fixed, wanted.attributes);
  std::vector<PartialJoin> firsts;
  for (size_t i = 0; i < inputs.size(); ++i) {
    if (inputs[i].outer.empty()) firsts.push_back(search.Begin(i));
  }
  std::optional<PartialJoin> best = search.Complete(std::move(firsts));
  if (!best) return std::nullopt;
  // A table that has the wanted order saves the sort, and under a limit most of its rows.
  const double share = std::min(1.0, wanted.rows / best->rows);
  if (wanted.order.empty() && share == 1) return best->order;
  if (!wanted.order.empty()) best->cost += kKeepCost * best->rows;
  for (size_t i = 0; i < inputs.size(); ++i) {
    if (wanted.order.empty() ? !inputs[i].right.can_stop_early()
                             : !inputs[i].GivesOrder(wanted.order))
      continue;
    const std::optional<PartialJoin> first = search.BeginInOrder(i, wanted.order, share);
    std::optional<PartialJoin> ordered = first ? search.Complete({*first}) : std::nullopt;
    if (ordered && ordered->cost < best->cost) best = std::move(ordered);
  }
  return best->order;
}

}  // namespace sql
