#include "sql/engine/plan/optimize/rewrite.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "absl/functional/function_ref.h"
#include "runtime/tasks/interrupt.h"
#include "sql/engine/expression/evaluate.h"
#include "sql/engine/expression/function.h"
#include "sql/engine/expression/shared_operands.h"
#include "sql/engine/plan/conditions/conditions.h"
#include "sql/engine/plan/conditions/term_order.h"
#include "sql/engine/plan/estimates/estimates.h"
#include "sql/engine/plan/optimize/carried_constants.h"
#include "sql/engine/plan/optimize/delayed_columns.h"
#include "sql/engine/plan/optimize/null_rows.h"
#include "sql/engine/plan/optimize/semi_joins.h"
#include "sql/engine/plan/optimize/simplified_terms.h"
#include "sql/engine/plan/optimize/unique_rows.h"
#include "sql/engine/plan/rewrites.h"
#include "sql/engine/plan/trees/logical_parts.h"

namespace sql {
namespace {

using logical::RelationPtr;

std::vector<AttributeSet> ScansAmong(const std::vector<RelationPtr>& inputs) {
  std::vector<AttributeSet> scans;
  for (const RelationPtr& input : inputs) {
    if (logical::As<logical::Scan>(input) != nullptr) scans.push_back(input->attributes);
  }
  return scans;
}

bool NeverHolds(const ExpressionPtr& condition) {
  const Constant* const constant = As<Constant>(condition);
  return constant != nullptr && (constant->value.is_null() || !constant->value.boolean());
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
// in terms of that step's input. Precondition: neither they nor the columns that they read are
// volatile, and they satisfy `may_move`.
Conditions TakeSubstituted(Conditions* conditions, const std::vector<logical::Computed>& columns,
                           const AttributeSet& below,
                           absl::FunctionRef<bool(const ExpressionPtr&)> may_move) {
  Conditions taken;
  Conditions stay;
  for (ExpressionPtr& condition : *conditions) {
    ExpressionPtr substituted =
        IsVolatile(condition) || !may_move(condition) ? nullptr : Substitute(condition, columns);
    const bool fits = substituted != nullptr && AttributesOf(*substituted).HasAnyOf(below);
    (fits ? taken : stay).push_back(fits ? std::move(substituted) : std::move(condition));
  }
  *conditions = std::move(stay);
  return taken;
}

bool HasCorrelatedSubquery(const ExpressionPtr& condition) {
  return AnyPart(*condition, [](const Expression& part) {
    const auto* const subquery = std::get_if<SubqueryExpression>(&part.node);
    return subquery != nullptr && !subquery->arguments.empty();
  });
}

// Lowers the estimate of a recursion's working table within `step`, given the rows of its start.
void EstimateWorkingTable(const RelationPtr& step, size_t table, double first_rows) {
  constexpr double kGrowth = 10;  // As in PostgreSQL.
  auto* const working = logical::As<logical::WorkingTable>(step);
  if (working != nullptr && working->table == table)
    working->rows = std::min(working->rows, kGrowth * std::max(1.0, first_rows));
  logical::VisitParts(
      &step->node, [&](RelationPtr* input) { EstimateWorkingTable(*input, table, first_rows); },
      [](ExpressionPtr*) {});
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
  // With `for_lookup`, the conditions are those of a join around the tree.
  static RelationPtr Run(Estimator* estimator, RelationPtr relation, Conditions conditions,
                         const JoinsAbove* above, bool for_lookup) {
    PushDown push(estimator, std::move(conditions), above, for_lookup);
    relation = std::visit(push, std::move(relation->node));
    return Filter(std::move(relation), std::move(push.conditions_));
  }

  RelationPtr operator()(logical::Join node);
  RelationPtr operator()(logical::PairJoin node);
  // An empty step keeps the conditions of its input before those of the joins above, which they may
  // guard. Precondition of dropping it: those joins only compare the input's columns.
  RelationPtr operator()(logical::Extend node) {
    if (node.columns.empty() && above_ != nullptr && Allows(PlanRewrite::kPullUp) &&
        !above_->MayReveal(node.input->attributes))
      return Into(std::move(node.input), std::exchange(conditions_, {}), above_);
    const auto may_move = [&](const ExpressionPtr& condition) {
      return Allows(PlanRewrite::kPushBelowColumns) &&
             MayComputeEarly(condition, node.columns, node.input);
    };
    Conditions below =
        TakeSubstituted(&conditions_, node.columns, node.input->attributes, may_move);
    node.input = Into(std::move(node.input), std::move(below));
    return Make(std::move(node));
  }
  RelationPtr operator()(logical::Aggregation node);
  RelationPtr operator()(logical::Distinct node) {
    Conditions below =
        TakeOnKeys(PlanRewrite::kPushBelowDistinct, node.keys, node.input->attributes);
    node.input = Into(std::move(node.input), std::move(below));
    return Make(std::move(node));
  }
  // Precondition: none. As in PostgreSQL, even a volatile condition runs before the sort.
  RelationPtr operator()(logical::Sort node) {
    node.input = Into(std::move(node.input), TakeAll(PlanRewrite::kPushBelowSort));
    return Make(std::move(node));
  }
  // Precondition: the condition is not volatile, and does not read the subquery's result.
  RelationPtr operator()(logical::Apply node) {
    AttributeSet result;
    result.Add(node.subquery.result);
    Conditions below;
    if (Allows(PlanRewrite::kPushBelowColumns))
      below = TakeWithin(&conditions_, node.input->attributes, result);
    node.input = Into(std::move(node.input), std::move(below));
    node.subquery.query = Into(std::move(node.subquery.query), {});
    return Make(std::move(node));
  }
  RelationPtr operator()(logical::Subquery node) {
    node.query = Into(std::move(node.query), {});
    return Make(std::move(node));
  }
  // Precondition: the step is a barrier, and the condition is leakproof. Nothing passes a LIMIT.
  RelationPtr operator()(logical::Limit node) {
    if (node.barrier) estimator_->NoteBarrier();
    const bool passes = node.barrier && Allows(PlanRewrite::kPushBelowBarrier);
    const AttributeSet hidden = node.barrier ? node.input->attributes : AttributeSet();
    Conditions below = TakeIf(&conditions_, [&](const ExpressionPtr& condition) {
      return passes && IsLeakproof(condition, hidden);
    });
    node.input = Into(std::move(node.input), std::move(below));
    // A barrier that has nothing to hold back would only keep joins from using an index.
    if (passes && !JoinsAbove{&conditions_, nullptr, above_}.MayReveal(hidden)) return node.input;
    return Make(std::move(node));
  }
  // As in PostgreSQL, a row that a condition above rejects is not locked.
  RelationPtr operator()(logical::LockRows node) {
    node.input = Into(std::move(node.input), std::exchange(conditions_, {}));
    return Make(std::move(node));
  }
  RelationPtr operator()(logical::Window node) {
    std::vector<ExpressionPtr> keys = node.calls.front().plan.partition_by;
    AttributeSet all = node.input->attributes;
    for (const logical::Window::Call& call : node.calls) {
      all.Add(call.result);
      std::erase_if(keys, [&call](const ExpressionPtr& key) {
        const auto is_same = [&key](const ExpressionPtr& own) {
          return AlikeButForType(*own, *key);
        };
        return std::ranges::none_of(call.plan.partition_by, is_same);
      });
    }
    Conditions below = TakeOnKeys(PlanRewrite::kPushBelowWindows, keys, all);
    node.input = Into(std::move(node.input), std::move(below));
    return Make(std::move(node));
  }
  RelationPtr operator()(logical::SetOperation node);
  RelationPtr operator()(logical::Recursion node) {
    node.first.relation = Into(std::move(node.first.relation), {});
    if (estimator_->informed()) {
      EstimateWorkingTable(node.next.relation, node.table,
                           estimator_->RowsOf(*node.first.relation));
    }
    node.next.relation = Into(std::move(node.next.relation), {});
    return Make(std::move(node));
  }
  RelationPtr operator()(logical::With node) {
    for (logical::With::Query& query : node.queries)
      query.rows.relation = Into(std::move(query.rows.relation), {});
    node.input = Into(std::move(node.input), std::exchange(conditions_, {}));
    return Make(std::move(node));
  }
  // The values of a subquery's columns may have entered the conditions.
  RelationPtr operator()(logical::Scan node) {
    conditions_ = SimplifiedTerms(conditions_, *estimator_, {node.table.attributes()});
    return Make(node);
  }
  template <typename Leaf>
  RelationPtr operator()(Leaf node) {
    return Make(std::move(node));
  }

 private:
  PushDown(Estimator* estimator, Conditions conditions, const JoinsAbove* above, bool for_lookup)
      : estimator_(estimator),
        conditions_(std::move(conditions)),
        above_(above),
        for_lookup_(for_lookup) {}

  bool Allows(PlanRewrite rewrite) const { return estimator_->Allows(rewrite); }
  Conditions TakeAll(PlanRewrite rewrite) {
    return Allows(rewrite) ? std::exchange(conditions_, {}) : Conditions();
  }
  // Like TakeWithin(), for one side of a join.
  Conditions TakeFor(Conditions* conditions, const AttributeSet& side,
                     const AttributeSet& others) const {
    if (!Allows(PlanRewrite::kPushIntoJoins)) return {};
    return TakeWithin(conditions, side, others);
  }
  // Takes the conditions that satisfy DependsOnlyOnKeys(), and are not volatile.
  Conditions TakeOnKeys(PlanRewrite rewrite, const std::vector<ExpressionPtr>& keys,
                        const AttributeSet& all) {
    return TakeIf(&conditions_, [&](const ExpressionPtr& condition) {
      return Allows(rewrite) && !IsVolatile(condition) && DependsOnlyOnKeys(condition, keys, all);
    });
  }
  // Whether the `columns` that a condition reads may be computed on any row that `input` reads. The
  // condition of a join must cause no error for a row that the subquery drops, nor reveal one.
  bool MayComputeEarly(const ExpressionPtr& condition,
                       const std::vector<logical::Computed>& columns,
                       const RelationPtr& input) const {
    if (!for_lookup_) return true;
    const AttributeSet read = AttributesOf(*condition);
    return std::ranges::all_of(columns, [&](const logical::Computed& column) {
      if (!read.Has(column.attribute)) return true;
      return estimator_->has_barriers() ? IsLeakproof(column.value, input->attributes)
                                        : IsHarmless(column.value) || logical::IsPlainSource(input);
    });
  }
  // Returns the kind of join that suffices under the conditions above it.
  JoinKind ReducedKind(const logical::PairJoin& node) const;

  RelationPtr Into(RelationPtr relation, Conditions conditions,
                   const JoinsAbove* above = nullptr) const {
    return Run(estimator_, std::move(relation), std::move(conditions), above, for_lookup_);
  }

  Estimator* const estimator_;
  // The conditions that remain above the step.
  Conditions conditions_;
  const JoinsAbove* const above_;
  const bool for_lookup_;
};

// Returns an empty relation with these attributes.
RelationPtr Nothing(const AttributeSet& attributes) {
  logical::Values nothing;
  attributes.ForEach([&](Attribute attribute) { nothing.columns.push_back(attribute); });
  return logical::Make(std::move(nothing));
}

// Whether the relation is a table, perhaps with a filter, in which a join can look rows up.
bool IsFilteredScan(const RelationPtr& relation) {
  const auto* const filter = logical::As<logical::Join>(relation);
  const bool filters = filter != nullptr && filter->inputs.size() == 1;
  const auto* const scan = logical::As<logical::Scan>(filters ? filter->inputs[0] : relation);
  // A system view is looked up once for each row of a join, and only if few rows are expected.
  return scan != nullptr && scan->table.table->kind != Table::Kind::kSystemView;
}

// Turns (a LEFT JOIN b) JOIN c into (a JOIN c) LEFT JOIN b, so that c can lead to the rows of a.
// Returns null if no input allows that. `terms` are the conditions of the inner join.
//
// Precondition: no term joins b with c, nothing is lateral or volatile, and no term waits. A term
// on b may be a guard, so the terms that would overtake it are harmless.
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
    const auto reads_right = [&](const ExpressionPtr& term) {
      return AttributesOf(*term).HasAnyOf(pair->right->attributes);
    };
    const auto needs_guard = [&](const ExpressionPtr& term) {
      const AttributeSet used = AttributesOf(*term);
      return used.HasAnyOf(input->attributes) && !input->attributes.HasAll(used) &&
             !IsHarmless(term);
    };
    if (std::ranges::any_of(terms, reads_right) && std::ranges::any_of(terms, needs_guard))
      continue;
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

// Precondition: the condition reads no aggregate, and cannot tell the rows of a group apart. As in
// PostgreSQL, a subquery on the keys runs only for the groups that reach it.
RelationPtr PushDown::operator()(logical::Aggregation node) {
  AttributeSet calls;
  for (const logical::Aggregation::Call& call : node.calls) calls.Add(call.result);
  AttributeSet keys;
  for (const logical::Computed& group : node.groups) keys.Add(group.attribute);
  const auto may_move = [&](const ExpressionPtr& condition) {
    return Allows(PlanRewrite::kPushBelowGroups) && !node.groups.empty() &&
           !AttributesOf(*condition).HasAnyOf(calls) && !TellsEqualKeysApart(condition, keys) &&
           !HasCorrelatedSubquery(condition) && MayComputeEarly(condition, node.groups, node.input);
  };
  Conditions below = TakeSubstituted(&conditions_, node.groups, node.input->attributes, may_move);
  if (node.groups.empty() && node.calls.size() == 1 && Allows(PlanRewrite::kExtremes) &&
      node.calls[0].plan.aggregate->Has(kGreatest) && node.calls[0].plan.filter == nullptr) {
    // max() ignores nulls. Filtering them out lets it read just the last entry of an index.
    const ExpressionPtr& value = node.calls[0].plan.arguments[0];
    if (As<ColumnRef>(value) != nullptr && !IsNeverNull(*node.input, *value) &&
        !logical::AnyExpression(node.input, HasEffects))
      below.push_back(IsNotNull(value));
  }
  node.input = Into(std::move(node.input), std::move(below));
  return Make(std::move(node));
}

// Precondition: a condition that moves into an input reads no other input, and is not volatile.
RelationPtr PushDown::operator()(logical::Join node) {
  MoveBehind(&node.conditions, std::exchange(conditions_, {}));
  Conditions terms = SimplifiedTerms(node.conditions, *estimator_, ScansAmong(node.inputs));
  AttributeSet all;
  for (const RelationPtr& input : node.inputs) all.AddAll(input->attributes);
  if (Allows(PlanRewrite::kFoldConditions) && std::ranges::any_of(terms, NeverHolds))
    return Nothing(all);
  if (estimator_->informed() && Allows(PlanRewrite::kDelayLeftJoin)) {
    if (RelationPtr outer = DelayLeftJoin(&node.inputs, terms))
      return Into(std::move(outer), std::move(terms), above_);
  }
  // A semi join may become an inner join. A volatile term must still see only its result.
  const bool stays_above =
      node.inputs.size() == 1 && logical::As<logical::PairJoin>(node.inputs[0]) != nullptr &&
      logical::As<logical::PairJoin>(node.inputs[0])->kind == JoinKind::kSemi &&
      std::ranges::any_of(terms, IsVolatile);
  if (node.inputs.size() > 1 && Allows(PlanRewrite::kCarryConstants)) {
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
    for (size_t i = 0, written = terms.size(); i < written && Allows(PlanRewrite::kRestrictByOr);
         ++i) {
      if (ExpressionPtr implied = RestrictionOf(terms[i], input->attributes, others))
        terms.push_back(std::move(implied));
    }
    if (logical::As<logical::Scan>(input) == nullptr) {
      Conditions below = node.inputs.size() == 1 ? TakeWithin(&terms, input->attributes, others)
                                                 : TakeFor(&terms, input->attributes, others);
      const JoinsAbove here{&terms, &node.inputs, above_};
      input = Into(std::move(input), std::move(below), &here);
    }
    joined = joined == nullptr ? std::move(input) : Combine(std::move(joined), std::move(input));
  }
  if (!stays_above) return Filter(std::move(joined), std::move(terms));
  return logical::Make(
      logical::Join{.inputs = {std::move(joined)}, .conditions = std::move(terms)});
}

// Precondition: a condition above the join holds in no row that the join has filled with nulls.
JoinKind PushDown::ReducedKind(const logical::PairJoin& node) const {
  const auto rejects = [&](const RelationPtr& side) {
    return std::ranges::any_of(conditions_, [&](const ExpressionPtr& condition) {
      return RejectsNulls(condition, side->attributes);
    });
  };
  JoinKind kind = node.kind;
  if (!Allows(PlanRewrite::kReduceOuterJoins)) return kind;
  if (kind == JoinKind::kFull && rejects(node.left)) kind = JoinKind::kLeft;
  if (kind == JoinKind::kFull && rejects(node.right)) kind = JoinKind::kRight;
  const bool inner = (kind == JoinKind::kLeft && rejects(node.right)) ||
                     (kind == JoinKind::kRight && rejects(node.left));
  return inner ? JoinKind::kInner : kind;
}

// Precondition: a condition from above moves only into a side that is not nullable. One of the join
// moves only into a side whose unmatched rows are dropped. NOT IN tells null from false, so it
// keeps its conditions.
RelationPtr PushDown::operator()(logical::PairJoin node) {
  const AttributeSet left = node.left->attributes;
  const AttributeSet right = node.right->attributes;
  const JoinKind written = std::exchange(node.kind, ReducedKind(node));
  if (node.kind == JoinKind::kInner && written != JoinKind::kInner) {
    for (ExpressionPtr& condition : conditions_) {
      for (const RelationPtr& side : {node.left, node.right})
        condition = WithoutWitnesses(condition, *side, node.conditions);
    }
    RelationPtr inner =
        Filter(Combine(std::move(node.left), std::move(node.right)), std::move(node.conditions));
    return Into(std::move(inner), std::exchange(conditions_, {}), above_);
  }

  node.conditions =
      SimplifiedTerms(node.conditions, *estimator_, {}, node.kind != JoinKind::kNullAnti);
  Conditions to_left;
  Conditions to_right;
  if (node.kind != JoinKind::kFull && node.kind != JoinKind::kRight)
    to_left = TakeFor(&conditions_, left, right);
  if (node.kind == JoinKind::kFull && Allows(PlanRewrite::kCarryConstants)) {
    to_left = CarryIntoFullJoin(conditions_, node.conditions, left, right);
    to_right = CarryIntoFullJoin(conditions_, node.conditions, right, left);
  }
  if (node.kind == JoinKind::kRight) {
    to_right = TakeFor(&conditions_, right, left);
    to_left = TakeFor(&node.conditions, left, right);
  }
  if (node.kind == JoinKind::kLeft || node.kind == JoinKind::kSemi ||
      node.kind == JoinKind::kAnti) {
    to_right = TakeFor(&node.conditions, right, left);
    if (!IsFilteredScan(node.right) && Allows(PlanRewrite::kCarryConstants)) {
      Conditions known = node.conditions;
      MoveBehind(&known, to_left);
      if (const auto* const filter = logical::As<logical::Join>(node.left))
        MoveBehind(&known, SimplifiedTerms(filter->conditions, *estimator_));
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
  return SimplifySemiJoin(std::move(node), estimator_);
}

// Precondition: neither the condition nor a value that it reads is volatile. Below INTERSECT and
// EXCEPT, it cannot tell duplicates apart. EXCEPT may remove the rows on which it would fail, so
// there it is harmless too, apart from the left row's key in a lookup.
RelationPtr PushDown::operator()(logical::SetOperation node) {
  using Kind = logical::SetOperation::Kind;
  AttributeSet keys;
  for (const Attribute column : node.columns) keys.Add(column);
  std::vector<std::vector<logical::Computed>> columns(node.inputs.size());
  for (size_t i = 0; i < columns.size(); ++i) columns[i] = ColumnsOfInput(node, i);
  std::vector<Conditions> below(node.inputs.size());
  Conditions stay;
  for (const ExpressionPtr& condition : conditions_) {
    Conditions substituted;
    for (size_t i = 0; i < columns.size(); ++i) {
      const bool may_enter = MayComputeEarly(condition, columns[i], node.inputs[i].relation);
      substituted.push_back(may_enter ? Substitute(condition, columns[i]) : nullptr);
    }
    const bool possible = Allows(PlanRewrite::kPushIntoSets) && !IsVolatile(condition) &&
                          std::ranges::count(substituted, nullptr) == 0 &&
                          (node.kind == Kind::kUnionAll || !TellsEqualKeysApart(condition, keys)) &&
                          (node.kind != Kind::kExcept || IsHarmless(condition) ||
                           (for_lookup_ && IsLeakproof(condition, keys)));
    if (!possible) {
      stay.push_back(condition);
      continue;
    }
    for (size_t i = 0; i < below.size(); ++i) below[i].push_back(std::move(substituted[i]));
  }
  conditions_ = std::move(stay);
  for (size_t i = 0; i < below.size(); ++i) {
    // A filter folds its conditions, which may now compare only constants.
    RelationPtr& input = node.inputs[i].relation;
    input = Into(Filter(std::move(input), std::move(below[i])), {});
  }
  return Make(std::move(node));
}

}  // namespace

RelationPtr Simplify(RelationPtr relation, Estimator* estimator,
                     const std::vector<ExpressionPtr*>& outputs) {
  DelayColumns(&relation, outputs, *estimator);
  return PushDown::Run(estimator, std::move(relation), {}, nullptr, /*for_lookup=*/false);
}

RelationPtr NarrowedCopy(const RelationPtr& relation, Conditions conditions, Estimator* estimator) {
  return PushDown::Run(estimator, logical::CopyOf(relation), std::move(conditions), nullptr,
                       /*for_lookup=*/true);
}

Query Simplify(Query query, Estimator* estimator) {
  std::vector<ExpressionPtr*> outputs;
  outputs.reserve(query.columns.size());
  for (Query::Column& column : query.columns) outputs.push_back(&column.value);
  query.relation = Simplify(std::move(query.relation), estimator, outputs);
  return query;
}

logical::Subquery Simplify(logical::Subquery subquery, Estimator* estimator) {
  std::vector<ExpressionPtr*> outputs;
  if (subquery.value != nullptr) outputs.push_back(&subquery.value);
  subquery.query = Simplify(std::move(subquery.query), estimator, outputs);
  return subquery;
}

}  // namespace sql
