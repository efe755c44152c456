#include "sql/plan/optimize/rewrite.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "runtime/interrupt.h"
#include "sql/expression/evaluate.h"
#include "sql/expression/function.h"
#include "sql/expression/shared_operands.h"
#include "sql/plan/conditions.h"
#include "sql/plan/estimates.h"
#include "sql/plan/optimize/carried_constants.h"

namespace sql {
namespace {

using logical::RelationPtr;

// Turns (a AND b) OR (a AND c) into a AND (b OR c), so that `a` can become a join key.
ExpressionPtr Factor(const ExpressionPtr& condition) {
  const auto* const any = As<OrExpression>(condition);
  if (any == nullptr || VolatilityOf(*condition) == Volatility::kVolatile) return condition;
  std::vector<Conditions> branches;
  for (const ExpressionPtr& branch : any->terms) branches.push_back(TermsOf(branch));
  Conditions common;
  for (const ExpressionPtr& term : TermsOf(any->terms.front())) {
    const auto same = [&](const ExpressionPtr& other) { return Alike(*term, *other); };
    const auto has = [&](const Conditions& branch) { return std::ranges::any_of(branch, same); };
    if (!std::ranges::all_of(branches, has)) continue;
    for (Conditions& branch : branches) std::erase_if(branch, same);
    common.push_back(term);
  }
  if (common.empty()) return condition;
  OrExpression rest;
  for (Conditions& branch : branches) rest.terms.push_back(MakeAnd(std::move(branch)));
  common.push_back(MakeExpression(kBooleanType, std::move(rest)));
  return MakeAnd(std::move(common));
}

// Returns what an OR over several tables implies for the columns `own` alone, or null. For example,
// (a.x = 1 AND b.y = 2) OR (a.x = 3 AND b.y = 4) implies a.x = 1 OR a.x = 3.
ExpressionPtr RestrictionOf(const ExpressionPtr& condition, const AttributeSet& own,
                            const AttributeSet& others) {
  const auto* const any = As<OrExpression>(condition);
  if (any == nullptr || !AttributesOf(*condition).HasAnyOf(others)) return nullptr;
  OrExpression restriction;
  for (const ExpressionPtr& branch : any->terms) {
    Conditions terms = TermsOf(branch);
    TakeWaiting(&terms);  // A subquery would run twice, and without its guards.
    Conditions within = TakeWithin(&terms, own, others);
    if (within.empty()) return nullptr;
    restriction.terms.push_back(MakeAnd(std::move(within)));
  }
  return MakeExpression(kBooleanType, std::move(restriction));
}

// Adds the terms of a condition, folded, without those that always hold.
void AddTerms(const ExpressionPtr& condition, Conditions* terms) {
  if (const auto* all = As<AndExpression>(condition)) {
    for (const ExpressionPtr& term : all->terms) AddTerms(term, terms);
    return;
  }
  ExpressionPtr folded = Factor(Fold(condition));
  if (As<AndExpression>(folded) != nullptr) return AddTerms(folded, terms);
  const Constant* const constant = As<Constant>(folded);
  if (constant != nullptr && !constant->value.is_null() && constant->value.boolean()) return;
  terms->push_back(std::move(folded));
}

ExpressionPtr IsNotNull(const ExpressionPtr& value) {
  return MakeExpression(kBooleanType,
                        NotExpression{MakeExpression(kBooleanType, IsNullExpression{value})});
}

bool NeverHolds(const ExpressionPtr& condition) {
  const Constant* const constant = As<Constant>(condition);
  return constant != nullptr && (constant->value.is_null() || !constant->value.boolean());
}

// Whether a value is null wherever all of `attributes` are.
bool IsNullWith(const ExpressionPtr& value, const AttributeSet& attributes) {
  if (const auto* column = As<ColumnRef>(value)) return attributes.Has(column->slot);
  const Call* const call = As<Call>(value);
  return call != nullptr && call->function->strict &&
         std::any_of(
             call->arguments.begin(), call->arguments.end(),
             [&](const ExpressionPtr& argument) { return IsNullWith(argument, attributes); });
}

// Whether a condition does not hold where all of `attributes` are null.
bool RejectsNulls(const ExpressionPtr& condition, const AttributeSet& attributes) {
  const auto rejects = [&](const ExpressionPtr& term) { return RejectsNulls(term, attributes); };
  if (const auto* all = As<AndExpression>(condition))
    return std::any_of(all->terms.begin(), all->terms.end(), rejects);
  if (const auto* any = As<OrExpression>(condition))
    return std::all_of(any->terms.begin(), any->terms.end(), rejects);
  if (const auto* negation = As<NotExpression>(condition)) {
    const auto* const is_null = As<IsNullExpression>(negation->term);
    return IsNullWith(is_null != nullptr ? is_null->operand : negation->term, attributes);
  }
  if (const auto* in = As<InExpression>(condition)) return IsNullWith(in->operand, attributes);
  return IsNullWith(condition, attributes);
}

// Whether copying a value to each use of `attribute` would multiply the size of a large condition.
// That would be exponential through nested subqueries.
bool IsLargeAndRepeats(const Expression& condition, Attribute attribute) {
  constexpr size_t kNodesMax = 200;
  size_t nodes = 0;
  size_t uses = 0;
  return AnyPart(condition, [&](const Expression& part) {
    const auto* const column = std::get_if<ColumnRef>(&part.node);
    if (column != nullptr && column->slot == attribute) ++uses;
    return ++nodes > kNodesMax && uses > 1;
  });
}

// Replaces computed columns in the condition with their definitions. Returns null if one of those
// is volatile.
ExpressionPtr Substitute(const ExpressionPtr& condition, std::vector<logical::Computed> columns) {
  const AttributeSet used = AttributesOf(*condition);
  std::erase_if(columns,
                [&](const logical::Computed& column) { return !used.Has(column.attribute); });
  SharedOperands shared;
  for (auto& [attribute, value] : columns) {
    if (VolatilityOf(*value) == Volatility::kVolatile) return nullptr;
    if (IsLargeAndRepeats(*condition, attribute)) value = shared.Share(value);
  }
  return shared.Around(Rewrite(condition, [&](const ExpressionPtr& part) -> ExpressionPtr {
    const auto* const column = As<ColumnRef>(part);
    if (column == nullptr) return nullptr;
    const auto computed = std::ranges::find(columns, column->slot, &logical::Computed::attribute);
    return computed == columns.end() ? nullptr : Relabelled(computed->value, part->type);
  }));
}

// Removes and returns the conditions that can move below a step that computes `columns`, rewritten
// in terms of that step's input.
Conditions TakeSubstituted(Conditions* conditions, const std::vector<logical::Computed>& columns,
                           const AttributeSet& below) {
  Conditions taken;
  Conditions stay;
  for (ExpressionPtr& condition : *conditions) {
    ExpressionPtr substituted = VolatilityOf(*condition) == Volatility::kVolatile
                                    ? nullptr
                                    : Substitute(condition, columns);
    const bool fits = substituted != nullptr && AttributesOf(*substituted).HasAnyOf(below);
    (fits ? taken : stay).push_back(fits ? std::move(substituted) : std::move(condition));
  }
  *conditions = std::move(stay);
  return taken;
}

// Whether a condition tells nothing about the values of `hidden`, by an error or an effect.
bool IsLeakproof(const ExpressionPtr& condition, const AttributeSet& hidden) {
  return !AnyPart(*condition, [&hidden](const Expression& part) {
    const Function* function = nullptr;
    if (const auto* call = std::get_if<Call>(&part.node)) function = call->function;
    if (const auto* in = std::get_if<InExpression>(&part.node)) function = in->equal;
    if (const auto* any = std::get_if<ArrayComparisonExpression>(&part.node))
      function = any->function;
    const bool harmless = function != nullptr
                              ? function->comparison != Comparison::kNone
                              : std::holds_alternative<ColumnRef>(part.node) ||
                                    std::holds_alternative<AndExpression>(part.node) ||
                                    std::holds_alternative<OrExpression>(part.node) ||
                                    std::holds_alternative<NotExpression>(part.node) ||
                                    std::holds_alternative<IsNullExpression>(part.node);
    return !harmless && AttributesOf(part).HasAnyOf(hidden);
  });
}

// What stays in the joins above a step. The planner may evaluate it as soon as a row is read.
struct JoinsAbove {
  const Conditions* conditions = nullptr;
  const std::vector<RelationPtr>* inputs = nullptr;  // Null, or null for those that are done.
  const JoinsAbove* next = nullptr;

  bool MayReveal(const AttributeSet& hidden) const {
    const auto leaks = [&](const ExpressionPtr& term) { return !IsLeakproof(term, hidden); };
    const auto refers = [&](const RelationPtr& input) {
      return input != nullptr && OuterAttributesOf(*input).HasAnyOf(hidden);
    };
    return std::ranges::any_of(*conditions, leaks) ||
           (inputs != nullptr && std::ranges::any_of(*inputs, refers)) ||
           (next != nullptr && next->MayReveal(hidden));
  }
};

// Puts `conditions` as deep into a tree as they can go, and simplifies it on the way.
class PushDown {
 public:
  static RelationPtr Run(Estimator* estimator, RelationPtr relation, Conditions conditions,
                         const JoinsAbove* above) {
    PushDown push(estimator, std::move(conditions), above);
    relation = std::visit(push, std::move(relation->node));
    return Filter(std::move(relation), std::move(push.conditions_));
  }

  RelationPtr operator()(logical::Join node);
  RelationPtr operator()(logical::PairJoin node);
  RelationPtr operator()(logical::Extend node) {
    Conditions below = TakeSubstituted(&conditions_, node.columns, node.input->attributes);
    node.input = Into(std::move(node.input), std::move(below));
    return Make(std::move(node));
  }
  RelationPtr operator()(logical::Aggregation node) {
    // Only conditions on the grouping keys can run before the aggregation.
    AttributeSet calls;
    for (const logical::Aggregation::Call& call : node.calls) calls.Add(call.result);
    Conditions of_groups = TakeIf(&conditions_, [&](const ExpressionPtr& condition) {
      return !AttributesOf(*condition).HasAnyOf(calls) && !node.groups.empty();
    });
    Conditions below = TakeSubstituted(&of_groups, node.groups, node.input->attributes);
    MoveBehind(&conditions_, std::move(of_groups));
    if (node.groups.empty() && node.calls.size() == 1 &&
        node.calls[0].plan.aggregate->Has(kGreatest)) {
      // max() ignores nulls. Filtering them out lets it read just the last entry of an index.
      const ExpressionPtr& value = node.calls[0].plan.arguments[0];
      if (As<ColumnRef>(value) != nullptr && !IsNeverNull(*node.input, *value))
        below.push_back(IsNotNull(value));
    }
    node.input = Into(std::move(node.input), std::move(below));
    return Make(std::move(node));
  }
  RelationPtr operator()(logical::Distinct node) {
    const AttributeSet keys = AttributesOf(node.keys);
    AttributeSet others = node.input->attributes;
    others.Remove(keys);
    const bool columns = std::all_of(node.keys.begin(), node.keys.end(),
                                     [](const auto& key) { return As<ColumnRef>(key) != nullptr; });
    Conditions below;
    if (columns) below = TakeWithin(&conditions_, keys, others);
    node.input = Into(std::move(node.input), std::move(below));
    return Make(std::move(node));
  }
  RelationPtr operator()(logical::Sort node) {
    node.input = Into(std::move(node.input), std::exchange(conditions_, {}));
    return Make(std::move(node));
  }
  RelationPtr operator()(logical::Apply node) {
    AttributeSet result;
    result.Add(node.subquery.result);
    Conditions below = TakeWithin(&conditions_, node.input->attributes, result);
    node.input = Into(std::move(node.input), std::move(below));
    node.subquery.query = Into(std::move(node.subquery.query), {});
    return Make(std::move(node));
  }
  RelationPtr operator()(logical::Subquery node) {
    node.query = Into(std::move(node.query), {});
    return Make(std::move(node));
  }
  RelationPtr operator()(logical::Limit node) {
    const AttributeSet hidden = node.barrier ? node.input->attributes : AttributeSet();
    Conditions below = TakeIf(&conditions_, [&](const ExpressionPtr& condition) {
      return node.barrier && IsLeakproof(condition, hidden);
    });
    node.input = Into(std::move(node.input), std::move(below));
    // A barrier that has nothing to hold back would only keep joins from using an index.
    if (node.barrier && !JoinsAbove{&conditions_, nullptr, above_}.MayReveal(hidden))
      return node.input;
    return Make(std::move(node));
  }
  RelationPtr operator()(logical::LockRows node) {
    node.input = Into(std::move(node.input), std::exchange(conditions_, {}));
    return Make(std::move(node));
  }
  RelationPtr operator()(logical::Window node) {
    node.input = Into(std::move(node.input), {});
    return Make(std::move(node));
  }
  RelationPtr operator()(logical::SetOperation node);
  RelationPtr operator()(logical::Recursion node) {
    node.first.relation = Into(std::move(node.first.relation), {});
    node.next.relation = Into(std::move(node.next.relation), {});
    return Make(std::move(node));
  }
  RelationPtr operator()(logical::With node) {
    for (logical::With::Query& query : node.queries)
      query.rows.relation = Into(std::move(query.rows.relation), {});
    node.input = Into(std::move(node.input), std::exchange(conditions_, {}));
    return Make(std::move(node));
  }
  template <typename Leaf>
  RelationPtr operator()(Leaf node) {
    return Make(std::move(node));
  }

 private:
  PushDown(Estimator* estimator, Conditions conditions, const JoinsAbove* above)
      : estimator_(estimator), conditions_(std::move(conditions)), above_(above) {}

  RelationPtr Into(RelationPtr relation, Conditions conditions,
                   const JoinsAbove* above = nullptr) const {
    return Run(estimator_, std::move(relation), std::move(conditions), above);
  }

  Estimator* const estimator_;
  // The conditions that remain above the step.
  Conditions conditions_;
  const JoinsAbove* const above_;
};

// Returns an empty relation with these attributes.
RelationPtr Nothing(const AttributeSet& attributes) {
  logical::Values nothing;
  attributes.ForEach([&](Attribute attribute) { nothing.columns.push_back(attribute); });
  return logical::Make(std::move(nothing));
}

// Turns a semi join with a much smaller right side into an inner join with the distinct right keys.
// The left rows can then be looked up instead of scanned.
RelationPtr DriveByRight(logical::PairJoin join, Estimator* estimator) {
  constexpr double kFewer = 10;
  std::vector<ExpressionPtr> keys;
  for (const ExpressionPtr& condition : join.conditions) {
    const Call* const call = As<Call>(condition);
    if (call == nullptr || call->function->comparison != Comparison::kEqual) break;
    for (const ExpressionPtr& side : call->arguments) {
      const AttributeSet wanted = AttributesOf(*side);
      if (wanted.HasAnyOf(join.right->attributes) && !wanted.HasAnyOf(join.left->attributes))
        keys.push_back(side);
    }
  }
  if (keys.empty() || keys.size() != join.conditions.size() ||
      kFewer * estimator->RowsOf(*join.right) > estimator->RowsOf(*join.left))
    return logical::Make(std::move(join));
  RelationPtr few =
      logical::Make(logical::Distinct{.input = std::move(join.right), .keys = std::move(keys)});
  return Filter(Combine(std::move(join.left), std::move(few)), std::move(join.conditions));
}

// Whether the left side is one relation with a correlated subquery that the join does not need.
bool HasSubqueryToDelay(const logical::PairJoin& join) {
  const auto* const left = logical::As<logical::Join>(join.left);
  if (left == nullptr || left->inputs.size() != 2 ||
      logical::As<logical::Subquery>(left->inputs[0]) != nullptr ||
      logical::As<logical::Subquery>(left->inputs[1]) == nullptr)
    return false;
  AttributeSet needed = AttributesOf(join.conditions);
  needed.AddAll(OuterAttributesOf(*join.right));
  return OuterAttributesOf(*left->inputs[1]).HasAnyOf(left->inputs[0]->attributes) &&
         !needed.HasAnyOf(left->inputs[1]->attributes) &&
         VolatilityOf(*MakeAnd(left->conditions)) != Volatility::kVolatile;
}

// Moves that subquery above a semi join, so that it runs only for the rows that remain.
RelationPtr DelaySubquery(logical::PairJoin join, Estimator* estimator) {
  logical::Join left = std::get<logical::Join>(std::move(join.left->node));
  RelationPtr subquery = std::move(left.inputs[1]);
  Conditions above = TakeWithin(&left.conditions, subquery->attributes, {});
  join.left = Filter(std::move(left.inputs[0]), std::move(left.conditions));
  return Filter(Combine(DriveByRight(std::move(join), estimator), std::move(subquery)),
                std::move(above));
}

// Whether the relation is a table, perhaps with a filter, in which a join can look rows up.
bool IsFilteredScan(const RelationPtr& relation) {
  const auto* const filter = logical::As<logical::Join>(relation);
  const bool filters = filter != nullptr && filter->inputs.size() == 1;
  return logical::As<logical::Scan>(filters ? filter->inputs[0] : relation) != nullptr;
}

// Turns (a LEFT JOIN b) JOIN c into (a JOIN c) LEFT JOIN b, so that c can lead to the rows of a.
// Returns null if no input allows that. `terms` are the conditions of the inner join.
RelationPtr DelayLeftJoin(std::vector<RelationPtr>* inputs, const Conditions& terms) {
  const auto is_tied = [](const RelationPtr& input) {
    return logical::As<logical::Subquery>(input) != nullptr || !OuterAttributesOf(*input).empty();
  };
  for (RelationPtr& input : *inputs) {
    auto* const pair = logical::As<logical::PairJoin>(input);
    if (pair == nullptr || pair->kind != JoinKind::kLeft || inputs->size() == 1) continue;
    const auto is_obstacle = [&](const ExpressionPtr& term) {
      const AttributeSet used = AttributesOf(*term);
      return IsVolatile(term) || Waits(*term) ||
             (used.HasAnyOf(pair->right->attributes) && !input->attributes.HasAll(used));
    };
    if (std::ranges::any_of(terms, is_obstacle) || std::ranges::any_of(*inputs, is_tied) ||
        is_tied(pair->right) || std::ranges::any_of(pair->conditions, IsVolatile))
      continue;
    logical::PairJoin outer = std::move(*pair);
    input = std::move(outer.left);
    outer.left = logical::OneRow();
    for (RelationPtr& inner : *inputs)
      outer.left = Combine(std::move(outer.left), std::move(inner));
    return logical::Make(std::move(outer));
  }
  return nullptr;
}

RelationPtr PushDown::operator()(logical::Join node) {
  Conditions terms;
  for (const Conditions& conditions : {node.conditions, std::exchange(conditions_, {})}) {
    for (const ExpressionPtr& condition : conditions) AddTerms(condition, &terms);
  }
  AttributeSet all;
  for (const RelationPtr& input : node.inputs) all.AddAll(input->attributes);
  if (std::any_of(terms.begin(), terms.end(), NeverHolds)) return Nothing(all);
  if (estimator_->informed()) {
    if (RelationPtr outer = DelayLeftJoin(&node.inputs, terms))
      return Into(std::move(outer), std::move(terms), above_);
  }
  if (node.inputs.size() > 1) {
    // Without statistics, a table gets its constant through the lookups of the join.
    AttributeSet receivers;
    for (const RelationPtr& input : node.inputs) {
      if (estimator_->informed() || !IsFilteredScan(input)) receivers.AddAll(input->attributes);
    }
    MoveBehind(&terms, CarryConstants(terms, all, receivers));
  }

  RelationPtr joined;
  for (RelationPtr& input : node.inputs) {
    if (runtime::Interrupted()) return Nothing(all);  // The planner will fail.
    AttributeSet others = all;
    others.Remove(input->attributes);
    for (size_t i = 0, written = terms.size(); i < written; ++i) {
      if (ExpressionPtr implied = RestrictionOf(terms[i], input->attributes, others))
        terms.push_back(std::move(implied));
    }
    if (logical::As<logical::Scan>(input) == nullptr) {
      Conditions below = TakeWithin(&terms, input->attributes, others);
      const JoinsAbove here{&terms, &node.inputs, above_};
      input = Into(std::move(input), std::move(below), &here);
    }
    joined = joined == nullptr ? std::move(input) : Combine(std::move(joined), std::move(input));
  }
  return Filter(std::move(joined), std::move(terms));
}

RelationPtr PushDown::operator()(logical::PairJoin node) {
  const AttributeSet left = node.left->attributes;
  const AttributeSet right = node.right->attributes;
  const auto rejects = [&](const AttributeSet& side) {
    return std::any_of(conditions_.begin(), conditions_.end(), [&](const ExpressionPtr& condition) {
      return RejectsNulls(condition, side);
    });
  };
  if (node.kind == JoinKind::kFull && rejects(left)) node.kind = JoinKind::kLeft;
  if (node.kind == JoinKind::kFull && rejects(right)) node.kind = JoinKind::kRight;
  if ((node.kind == JoinKind::kLeft && rejects(right)) ||
      (node.kind == JoinKind::kRight && rejects(left))) {
    RelationPtr inner =
        Filter(Combine(std::move(node.left), std::move(node.right)), std::move(node.conditions));
    return Into(std::move(inner), std::exchange(conditions_, {}), above_);
  }

  Conditions terms;
  for (const ExpressionPtr& condition : node.conditions) AddTerms(condition, &terms);
  node.conditions = std::move(terms);
  Conditions to_left;
  Conditions to_right;
  if (node.kind != JoinKind::kFull && node.kind != JoinKind::kRight)
    to_left = TakeWithin(&conditions_, left, right);
  if (node.kind == JoinKind::kRight) {
    to_right = TakeWithin(&conditions_, right, left);
    to_left = TakeWithin(&node.conditions, left, right);
  }
  if (node.kind == JoinKind::kLeft || node.kind == JoinKind::kSemi ||
      node.kind == JoinKind::kAnti) {
    to_right = TakeWithin(&node.conditions, right, left);
    if (!IsFilteredScan(node.right)) {
      Conditions known = node.conditions;
      MoveBehind(&known, to_left);
      if (const auto* const filter = logical::As<logical::Join>(node.left)) {
        for (const ExpressionPtr& condition : filter->conditions) AddTerms(condition, &known);
      }
      AttributeSet both = left;
      both.AddAll(right);
      MoveBehind(&to_right, CarryConstants(known, both, right));
    }
  }
  const JoinsAbove rest{&conditions_, nullptr, above_};
  const JoinsAbove here{&node.conditions, nullptr, &rest};
  node.left = Into(std::move(node.left), std::move(to_left), &here);
  node.right = Into(std::move(node.right), std::move(to_right), &here);
  if (node.kind != JoinKind::kSemi) return Make(std::move(node));
  return HasSubqueryToDelay(node) ? DelaySubquery(std::move(node), estimator_)
                                  : DriveByRight(std::move(node), estimator_);
}

RelationPtr PushDown::operator()(logical::SetOperation node) {
  std::vector<std::vector<logical::Computed>> columns(node.inputs.size());
  for (size_t i = 0; i < node.inputs.size(); ++i) {
    for (size_t j = 0; j < node.columns.size(); ++j)
      columns[i].push_back({.attribute = node.columns[j], .value = node.inputs[i].values[j]});
  }
  std::vector<Conditions> below(node.inputs.size());
  Conditions stay;
  for (const ExpressionPtr& condition : conditions_) {
    Conditions substituted;
    for (const auto& of_input : columns) substituted.push_back(Substitute(condition, of_input));
    const bool possible =
        VolatilityOf(*condition) != Volatility::kVolatile &&
        std::find(substituted.begin(), substituted.end(), nullptr) == substituted.end();
    if (!possible) {
      stay.push_back(condition);
      continue;
    }
    for (size_t i = 0; i < below.size(); ++i) below[i].push_back(std::move(substituted[i]));
  }
  conditions_ = std::move(stay);
  for (size_t i = 0; i < below.size(); ++i)
    node.inputs[i].relation = Into(std::move(node.inputs[i].relation), std::move(below[i]));
  return Make(std::move(node));
}

}  // namespace

RelationPtr Simplify(RelationPtr relation, Estimator* estimator) {
  return PushDown::Run(estimator, std::move(relation), {}, nullptr);
}

}  // namespace sql
