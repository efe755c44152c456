#include "sql/engine/plan/optimize/join_planner.h"

#include <algorithm>
#include <iterator>
#include <tuple>
#include <utility>

#include "runtime/tasks/interrupt.h"
#include "sql/engine/plan/conditions/term_order.h"
#include "sql/engine/plan/estimates/estimates.h"
#include "sql/engine/plan/optimize/column_costs.h"
#include "sql/engine/plan/optimize/guarded_keys.h"
#include "sql/engine/plan/optimize/join_keys.h"
#include "sql/engine/plan/optimize/search_joins.h"
#include "sql/engine/plan/optimize/whole_keys.h"
#include "sql/engine/plan/optimize/window_limits.h"
#include "sql/engine/plan/rewrites.h"
#include "sql/engine/plan/trees/logical_parts.h"

namespace sql {
namespace {

AttributeSet Common(const AttributeSet& a, const AttributeSet& b) {
  AttributeSet common;
  a.ForEach([&](Attribute attribute) {
    if (b.Has(attribute)) common.Add(attribute);
  });
  return common;
}

AttributeSet SetOf(const Layout& layout) {
  AttributeSet attributes;
  for (const Attribute attribute : layout) attributes.Add(attribute);
  return attributes;
}

// Joins keep the order of their left rows.
Ordering OrderingAfter(JoinKind kind, Ordering ordering) {
  if (kind == JoinKind::kRight || kind == JoinKind::kFull) return {};
  const bool repeats = kind == JoinKind::kInner || kind == JoinKind::kLeft;
  ordering.total = ordering.total && !repeats;
  return ordering;
}

// Above this LIMIT, choosing the first table for its sort order does not pay off.
constexpr double kTooManyRows = 10'000;

const logical::Scan* AsStoredTable(const logical::Relation& relation) {
  const auto* const scan = std::get_if<logical::Scan>(&relation.node);
  return scan != nullptr && scan->table.table->kind == Table::Kind::kStored ? scan : nullptr;
}

// Whether the condition is the call in `k > (SELECT ...) AND f(id)` on one table, or a later term
// that the call may guard. The call must not see the rows that the comparison rejects.
bool FollowsSubqueryTest(const Expression& condition, const logical::Join& join) {
  AttributeSet results;
  size_t tables = 0;
  for (const logical::RelationPtr& input : join.inputs) {
    if (logical::As<logical::Subquery>(input) == nullptr) {
      ++tables;
    } else if (OuterAttributesOf(*input).empty()) {
      results.AddAll(input->attributes);
    }
  }
  if (tables != 1 || results.empty()) return false;
  bool tested = false;
  bool called = false;
  for (const ExpressionPtr& term : join.conditions) {
    called = called || (tested && IsVolatile(term));
    if (term.get() == &condition) return called && !IsHarmless(term);
    tested = tested || AttributesOf(*term).HasAnyOf(results);
  }
  return false;
}

// A volatile condition that names no table, such as random() < 0.1, runs for each joined row.
// A condition with a subquery follows the subqueries among the inputs, which may guard it.
bool RunsAfterJoin(const Expression& condition, const logical::Join& join) {
  const auto is_subquery = [](const logical::RelationPtr& input) {
    return logical::As<logical::Subquery>(input) != nullptr;
  };
  const auto* const call = std::get_if<Call>(&condition.node);
  const bool may_be_key = call != nullptr && call->function->comparison != Comparison::kNone;
  if (!may_be_key && std::ranges::any_of(join.inputs, is_subquery) && Waits(condition)) return true;
  if (join.inputs.size() > 1 && FollowsSubqueryTest(condition, join)) return true;
  if (join.inputs.size() == 1 || VolatilityOf(condition) != Volatility::kVolatile) return false;
  const AttributeSet used = AttributesOf(condition);
  return std::none_of(join.inputs.begin(), join.inputs.end(), [&](const auto& input) {
    return !is_subquery(input) && input->attributes.HasAnyOf(used);
  });
}

// Returns the conditions to test once, before any input runs. In `$1 <> 0 AND b.n / $1 > 1`, the
// first term guards the second, which may have moved into an input.
//
// Precondition: they read no input, neither wait nor are volatile, and need no guard themselves.
// The join must have no call with effects, because the filter would change the order of calls.
Conditions OneTimeFiltersOf(const logical::Join& join) {
  if (join.inputs.size() == 1 && logical::As<logical::Scan>(join.inputs[0]) != nullptr) return {};
  AttributeSet all;
  for (const logical::RelationPtr& input : join.inputs) all.AddAll(input->attributes);
  Conditions gates;
  Conditions others;
  for (const ExpressionPtr& term : join.conditions) {
    const bool once = !AttributesOf(*term).HasAnyOf(all) && !Waits(*term) && !IsVolatile(term) &&
                      (others.empty() || IsHarmless(term));
    (once ? gates : others).push_back(term);
  }
  const auto anywhere = [&](bool (*test)(const ExpressionPtr&)) {
    return std::ranges::any_of(others, test) ||
           std::ranges::any_of(join.inputs, [test](const logical::RelationPtr& input) {
             return logical::AnyExpression(input, test);
           });
  };
  const auto may_fail = [](const ExpressionPtr& value) { return !IsHarmless(value); };
  return !gates.empty() && !all.empty() && anywhere(may_fail) && !anywhere(HasEffects)
             ? gates
             : Conditions();
}

// Drops the columns that only the conditions below a large side of a hash join have needed, such as
// the text under a LIKE.
Step WithoutDeadColumns(Step side, const AttributeSet& wanted, PhysicalPlanner* planner) {
  Layout live = side.layout;
  const size_t dead = std::erase_if(live, [&](Attribute column) { return !wanted.Has(column); });
  if (dead == 0 || live.empty()) return side;
  return planner->WithLayout(std::move(side), std::move(live));
}

bool ScansInterleavedTable(const Step& step) {
  const auto* const scan = std::get_if<ScanPlan>(&step.plan->node);
  return scan != nullptr && scan->table != nullptr && scan->table->interleave_in.has_value();
}

}  // namespace

// --- Inner joins of any number of inputs ---

void JoinPlanner::Collect(const logical::Join& join, const AttributeSet& wanted) {
  AttributeSet all;
  for (const logical::RelationPtr& relation : join.inputs) all.AddAll(relation->attributes);
  for (const logical::RelationPtr& relation : join.inputs) {
    Input input{.right = {.relation = relation.get(), .scan = AsStoredTable(*relation)},
                .source = relation};
    if (input.right.scan == nullptr && join.inputs.size() > 1)
      input.outer = Common(OuterAttributesOf(*relation), all);
    inputs_.push_back(std::move(input));
  }
  fixed_ = FixedColumnsOf(join.conditions, all);
  for (const ExpressionPtr& expression : join.conditions) {
    if (runtime::Interrupted()) return;
    if (RunsAfterJoin(*expression, join)) continue;
    const AttributeSet used = Common(AttributesOf(*expression), all);
    const auto alone = std::find_if(inputs_.begin(), inputs_.end(), [&](const Input& input) {
      return input.right.relation->attributes.HasAll(used);
    });
    if (alone != inputs_.end()) {
      alone->right.conditions.push_back(expression);
    } else {
      conditions_.push_back({.expression = expression, .attributes = used});
    }
  }
  for (Input& input : inputs_) {
    if (inputs_.size() == 1 || input.right.scan != nullptr || !input.outer.empty()) continue;
    input.right.subquery = JoinedSubquery::Of(&planner_, input.source, input.right.conditions,
                                              StillWanted(wanted), depth_);
  }
}

Step JoinPlanner::Build(const logical::Join& join, const Wanted& wanted) {
  Collect(join, wanted.attributes);
  Conditions last;
  std::copy_if(join.conditions.begin(), join.conditions.end(), std::back_inserter(last),
               [&](const ExpressionPtr& condition) { return RunsAfterJoin(*condition, join); });
  if (last.empty()) return JoinAll(wanted);
  Wanted below = wanted;
  below.attributes.AddAll(AttributesOf(last));
  below.first = nullptr;
  return planner_.Filter(JoinAll(below), last);
}

void JoinPlanner::CountInputs() {
  Estimator& estimator = planner_.binding().estimator();
  for (Input& input : inputs_) {
    const Right& right = input.right;
    if (right.scan != nullptr) {
      input.rows = ChooseAccess({.table = right.scan->table, .conditions = right.conditions}).rows;
      continue;
    }
    input.rows =
        std::max(1.0, estimator.RowsOf(*right.relation) * estimator.ShareOf(right.conditions));
  }
}

Step JoinPlanner::JoinAll(const Wanted& wanted) {
  if (runtime::Interrupted()) return Abandon();
  if (inputs_.size() == 1) return Begin(&inputs_[0], wanted);
  CountInputs();
  order_ = wanted.order;
  Estimator& estimator = planner_.binding().estimator();
  estimator.NoteChoice();
  if (estimator.informed() && planner_.Allows(PlanRewrite::kCompleteEqualities))
    CompleteEqualities(inputs_, &conditions_);
  std::optional<JoinOrder> order;
  if (planner_.Allows(PlanRewrite::kJoinOrder))
    order = SearchJoinOrder(planner_.binding(), inputs_, conditions_, fixed_, wanted);
  Input& first = inputs_[order ? order->inputs[0] : ChooseFirst(wanted)];
  Wanted below{.attributes = StillWanted(wanted.attributes)};
  if (first.GivesOrder(wanted.order) && (!order || order->first_rows)) {
    below.order = wanted.order;
    below.rows = wanted.rows;
  }
  if (order && order->first_rows) below.rows = *order->first_rows;
  Step step = Begin(&first, below);
  for (size_t i = 1; i < inputs_.size(); ++i) {
    if (runtime::Interrupted()) return Abandon();
    Input& next = inputs_[order ? order->inputs[i] : ChooseNext(step.plan->rows)];
    next.right.under_limit = below.rows < first.rows;
    step = Add(std::move(step), &next, wanted.attributes);
  }
  return step;
}

Step JoinPlanner::Abandon() {
  AttributeSet all;
  for (const Input& input : inputs_) all.AddAll(input.right.relation->attributes);
  return planner_.Abandon(all);
}

size_t JoinPlanner::ChooseFirst(const Wanted& wanted) const {
  size_t first = inputs_.size();
  // With LIMIT, a table that is read in the wanted order can stop early. That gain is lost if
  // conditions on other tables reject many of its rows.
  const auto others_drop = [&](const Input& input) {
    return std::any_of(inputs_.begin(), inputs_.end(), [&](const Input& other) {
      return &other != &input && !other.right.conditions.empty();
    });
  };
  for (size_t i = 0; i < inputs_.size() && wanted.rows < kTooManyRows; ++i) {
    if (!inputs_[i].GivesOrder(wanted.order) || others_drop(inputs_[i])) continue;
    // An estimate finds out afterwards whether a subquery has the order.
    if (inputs_[i].right.subquery != nullptr && depth_ != SearchDepth::kPlan) return i;
    if (EffortInOrder(inputs_[i].right, wanted).ordered) return i;
  }
  for (size_t i = 0; i < inputs_.size(); ++i) {
    if (!inputs_[i].outer.empty()) continue;
    if (first == inputs_.size() || inputs_[i].rows < inputs_[first].rows) first = i;
  }
  return first;
}

size_t JoinPlanner::ChooseNext(double rows) const {
  size_t next = inputs_.size();
  std::tuple<bool, bool, double> least;
  bool has_subquery = false;
  for (size_t i = 0; i < inputs_.size(); ++i) {
    const Input& input = inputs_[i];
    if (input.joined || !joined_.HasAll(input.outer)) continue;
    if (runtime::Interrupted()) return i;  // The plan will be discarded.
    // Correlated subqueries run in their written order, because one may guard the next.
    if (!input.outer.empty() &&
        std::holds_alternative<logical::Subquery>(input.right.relation->node) &&
        std::exchange(has_subquery, true))
      continue;
    const Conditions conditions = ConditionsWith(input);
    const Way way =
        FindWay(planner_.binding(), JoinKind::kInner, rows, input.right, conditions, {}, fixed_);
    // A join that may multiply the rows waits for those that cannot. A cross product with a table
    // comes last, even if it looks cheap: an estimate of one left row is often far too low.
    const bool is_product = conditions.empty() && input.right.scan != nullptr && input.rows >= 2;
    const std::tuple rank(is_product, way.many_to_many, way.cost + way.rows);
    if (next != inputs_.size() && rank >= least) continue;
    next = i;
    least = rank;
  }
  return next;
}

void JoinPlanner::MarkJoined(Input* input) {
  input->joined = true;
  joined_.AddAll(input->right.relation->attributes);
}

Step JoinPlanner::Begin(Input* input, const Wanted& wanted) {
  MarkJoined(input);
  const Right& side = input->right;
  if (const auto* scan = std::get_if<logical::Scan>(&side.relation->node))
    return planner_.Scan(*scan, std::move(input->right.conditions), wanted);
  if (const auto* kept = std::get_if<logical::WorkingTable>(&side.relation->node))
    return planner_.Scan(*kept, side.conditions);
  return Read(side, wanted);
}

Step JoinPlanner::Read(const Right& side, const Wanted& wanted) {
  if (const auto* const scan = std::get_if<logical::Scan>(&side.relation->node))
    return planner_.Scan(*scan, side.conditions, wanted);
  Wanted below = wanted;
  if (!side.conditions.empty()) below.first = nullptr;
  below.attributes.AddAll(AttributesOf(side.conditions));
  if (const auto* const window = std::get_if<logical::Window>(&side.relation->node)) {
    if (const std::optional<RankLimit> limit = FindRankLimit(*window, side.conditions))
      return planner_.Filter(planner_.BuildWindow(*window, below, &*limit), side.conditions);
  }
  return planner_.Filter(planner_.Build(*side.relation, below), side.conditions);
}

AttributeSet JoinPlanner::StillWanted(const AttributeSet& wanted) const {
  AttributeSet all = wanted;
  for (const Condition& condition : conditions_) {
    if (!joined_.HasAll(condition.attributes)) all.AddAll(condition.attributes);
  }
  for (const Input& input : inputs_) {
    if (!input.joined) all.AddAll(input.outer);
  }
  return all;
}

Conditions JoinPlanner::ConditionsWith(const Input& input) const {
  AttributeSet there = joined_;
  there.AddAll(input.right.relation->attributes);
  return ConditionsBetween(conditions_, joined_, there);
}

Step JoinPlanner::Add(Step left, Input* input, const AttributeSet& wanted) {
  Conditions conditions = ConditionsWith(*input);
  MarkJoined(input);
  const AttributeSet above = StillWanted(wanted);
  const auto* const subquery = logical::As<logical::Subquery>(input->source);
  if (subquery == nullptr && input->outer.empty())
    return Join(JoinKind::kInner, std::move(left), input->right, std::move(conditions), above);
  MoveBehind(&conditions, std::move(input->right.conditions));
  if (subquery != nullptr)
    return planner_.Filter(planner_.Apply(std::move(left), *subquery), conditions);
  return Lateral(JoinKind::kInner, std::move(left), input->source, std::move(conditions), above);
}

// --- Joins of two inputs ---

JoinPlanner::Right JoinPlanner::RightSide(const logical::Relation& relation) {
  const auto* const filter = std::get_if<logical::Join>(&relation.node);
  if (filter == nullptr || filter->inputs.size() != 1 ||
      !logical::As<logical::Scan>(filter->inputs[0])) {
    return {.relation = &relation, .scan = AsStoredTable(relation)};
  }
  return {.relation = filter->inputs[0].get(),
          .scan = AsStoredTable(*filter->inputs[0]),
          .conditions = filter->conditions};
}

Step JoinPlanner::Join(JoinKind kind, Step left, const Right& right, Conditions conditions,
                       const AttributeSet& wanted) {
  // NOT IN tells a null key from a key that has no match.
  if (kind != JoinKind::kNullAnti) GuardKeys(right.relation->attributes, &conditions);
  if (kind == JoinKind::kFull) GuardKeys(SetOf(left.layout), &conditions);
  Estimator& estimator = planner_.binding().estimator();
  estimator.NoteChoice();
  Way way = FindWay(planner_.binding(), kind, left.plan->rows, right, conditions, wanted, fixed_);
  if (kind != JoinKind::kInner && kind != JoinKind::kLeft && kind != JoinKind::kFull)
    way.rows = std::min(way.rows, left.plan->rows);
  if (way.lookup.has_value()) return Lookup(kind, std::move(left), right, way, conditions, wanted);
  if (way.in_subquery != nullptr)
    return LookUpInSubquery(kind, left, right, way, conditions, wanted);
  if (way.searches)
    return JoinBySearches(kind, std::move(left), right, conditions, wanted, way.rows, &planner_);
  if (const logical::RelationPtr rows = ViewToLookUp(kind, *left.plan, right, conditions)) {
    return planner_.LateralJoin(kind, std::move(left), *rows, {}, wanted);
  }
  Wanted below{.attributes = wanted};
  for (const ExpressionPtr& condition : conditions) AddAttributes(*condition, &below.attributes);
  if (std::optional<Step> merged = Merge(kind, &left, right, conditions, below, way.rows))
    return *std::move(merged);
  Step other = Read(right, below);
  // Keep the smaller side in memory, unless the left side's order avoids a sort.
  const bool ordered = !order_.empty() && left.ordering.Satisfies(order_);
  if (kind == JoinKind::kInner && !ordered && left.plan->rows < other.plan->rows)
    std::swap(left, other);
  // The shards join interleaved tables only if both sides are bare scans.
  if (estimator.informed() && other.plan->rows > kTooManyRows &&
      planner_.Allows(PlanRewrite::kDropUnused) && !ScansInterleavedTable(left) &&
      !ScansInterleavedTable(other)) {
    left = WithoutDeadColumns(std::move(left), below.attributes, &planner_);
    other = WithoutDeadColumns(std::move(other), below.attributes, &planner_);
  }
  return HashOrLoop(kind, std::move(left), std::move(other), std::move(conditions), way.rows);
}

logical::RelationPtr JoinPlanner::ViewToLookUp(JoinKind kind, const Plan& left, const Right& right,
                                               const Conditions& conditions) const {
  // After many lookups the scan hashes the whole view, so a wrong estimate does little harm.
  constexpr double kLeftRowsMax = 1000;
  if ((kind != JoinKind::kInner && kind != JoinKind::kLeft) || left.rows > kLeftRowsMax ||
      !planner_.Allows(PlanRewrite::kLookupJoins))
    return nullptr;
  // On the nullable side of an outer join, a constant marks the rows that are present.
  const auto* const marked = std::get_if<logical::Extend>(&right.relation->node);
  const Right view = marked != nullptr ? RightSide(*marked->input) : right;
  const auto* const scan = std::get_if<logical::Scan>(&view.relation->node);
  const Catalog& catalog = planner_.binding().catalog();
  if (scan == nullptr || !ChooseViewLookup(catalog, scan->table, conditions) ||
      ChooseViewLookup(catalog, scan->table, view.conditions))
    return nullptr;
  logical::Join filtered{.inputs = {logical::Make(logical::Scan(*scan))}, .conditions = conditions};
  filtered.conditions.insert(filtered.conditions.begin(), view.conditions.begin(),
                             view.conditions.end());
  if (marked == nullptr) return logical::Make(std::move(filtered));
  const AttributeSet read = AttributesOf(conditions);
  const auto is_read = [&read](const logical::Computed& mark) { return read.Has(mark.attribute); };
  if (!right.conditions.empty() || std::ranges::any_of(marked->columns, is_read)) return nullptr;
  return logical::Make(
      logical::Extend{.input = logical::Make(std::move(filtered)), .columns = marked->columns});
}

void JoinPlanner::AddFallback(const Step& left, const Right& right, Conditions conditions,
                              const Layout& columns, LookupJoinPlan* plan) {
  // What may fail must see only the right rows that have a partner.
  const auto fails_on_right = [&right](const ExpressionPtr& operand) {
    return MayFail(*operand) && AttributesOf(*operand).HasAnyOf(right.relation->attributes);
  };
  const auto fails_as_key = [&](const ExpressionPtr& term) {
    return IsEquality(term) && std::ranges::any_of(PartsOf(*term), fails_on_right);
  };
  if (std::ranges::any_of(conditions, fails_as_key)) return;
  Conditions own = right.conditions;
  // These terms stay before those of the join, which they may guard.
  const Conditions late = TakeIf(&own, [](const ExpressionPtr& term) { return MayFail(*term); });
  conditions.insert(conditions.begin(), late.begin(), late.end());
  if (right.scan->lock != RowLock::kPlain || AnyWaits(conditions) ||
      std::ranges::any_of(conditions, IsVolatile) || std::ranges::none_of(conditions, IsEquality))
    return;
  Wanted read{.attributes = AttributesOf(conditions)};
  read.attributes.AddAll(SetOf(columns));
  Step all = planner_.StartWith(planner_.Scan(*right.scan, std::move(own), read), columns);
  const Step join = HashOrLoop(plan->kind, left, std::move(all), std::move(conditions), 1);
  if (std::holds_alternative<HashJoinPlan>(join.plan->node)) plan->hashed = join.plan;
}

Step JoinPlanner::Lookup(JoinKind kind, Step left, const Right& right, const Way& way,
                         const Conditions& conditions, const AttributeSet& wanted) {
  AccessPath path = *way.lookup;
  // Conditions that the spans do not imply filter either the right row or the joined row.
  const AttributeSet& own = right.relation->attributes;
  Conditions both = std::move(path.filter);
  Conditions waiting = TakeWaiting(&both);
  const auto on_row_key = [&right](const ExpressionPtr& condition) {
    return ReadsRowKey(right.scan->table, *condition);
  };
  std::ranges::copy_if(both, std::back_inserter(waiting), on_row_key);
  std::erase_if(both, on_row_key);
  path.filter = TakeWithin(&both, own, SetOf(left.layout));
  MoveBehind(&both, std::move(waiting));
  ReplaceKeys(&path, [&](const ExpressionPtr& key) { return planner_.Precomputed(key, &left); });
  AttributeSet read = wanted;
  for (const ExpressionPtr& condition : both) AddAttributes(*condition, &read);
  const Layout columns = PhysicalPlanner::LayoutOf(right.scan->table, read, path.filter);
  LookupJoinPlan plan{.kind = kind,
                      .left = left.plan,
                      .right = planner_.MakeScan(*right.scan, path, columns, left.layout),
                      .right_step = planner_.AddStep(),
                      .right_rows = path.rows,
                      .hashed_after = way.lookups_max};
  AddFallback(left, right, conditions, columns, &plan);
  if (way.first_match && both.empty())
    plan.right.limit = MakeConstant(kBigintType, Datum(int64_t{1}));
  if (right.scan->table.partitions != nullptr) {
    for (const ExpressionPtr& condition : both) {
      if (!Waits(*condition) && !IsVolatile(condition)) path.filter.push_back(condition);
    }
    plan.right.partitions = std::make_shared<const PartitionScan>(
        planner_.RequestFor(right.scan->table, path.filter, left.layout));
  }
  Layout layout = std::move(left.layout);
  Layout joined = layout;
  joined.insert(joined.end(), columns.begin(), columns.end());
  if (!both.empty()) plan.condition = MakeAnd(planner_.Lower(both, joined));
  if (kind == JoinKind::kInner || kind == JoinKind::kLeft) layout = std::move(joined);
  return planner_.MakeStep(std::move(plan), std::move(layout), way.rows,
                           OrderingAfter(kind, std::move(left.ordering)));
}

// Precondition: the keys are plain columns, and both sides have them in ascending order.
std::optional<Step> JoinPlanner::Merge(JoinKind kind, Step* left, const Right& right,
                                       const Conditions& conditions, const Wanted& wanted,
                                       double rows) {
  if (right.scan == nullptr || (kind != JoinKind::kInner && kind != JoinKind::kLeft) ||
      !planner_.Allows(PlanRewrite::kMergeJoins))
    return std::nullopt;
  // The merge keys are the leading left sort columns that are equated with right columns.
  MergeJoinPlan merge;
  merge.kind = kind;
  Wanted sorted = wanted;
  Conditions others = conditions;
  for (const OrderColumn& column : left->ordering.columns) {
    if (column.order.descending || (column.order.nulls_first && !column.not_null)) break;
    const auto equal = std::find_if(others.begin(), others.end(), [&](const ExpressionPtr& term) {
      return OtherColumn(term, column.attribute, *right.relation) != nullptr;
    });
    if (equal == others.end()) break;
    const ExpressionPtr other = *OtherColumn(*equal, column.attribute, *right.relation);
    sorted.order.push_back({.attribute = As<ColumnRef>(other)->slot});
    merge.left_keys.push_back(
        planner_.Lower(planner_.binding().Ref(column.attribute), left->layout));
    merge.right_keys.push_back(other);
    others.erase(equal);
  }
  if (merge.left_keys.empty()) return std::nullopt;
  AccessRequest request{
      .table = right.scan->table, .conditions = right.conditions, .wanted = sorted.attributes};
  const double cost = ChooseAccess(request).cost;
  request.order = sorted.order;
  const AccessPath path = ChooseAccess(request);
  if (!path.ordering.Satisfies(sorted.order) || path.cost > cost) return std::nullopt;
  // A hash join has the shards drop the right rows that few left rows cannot match.
  const bool informed = planner_.binding().estimator().informed();
  if (informed && 4 * rows < path.rows && path.rows > kTooManyRows) return std::nullopt;
  // A hash join also works by column, but must sort to keep an order once it has spilled.
  if (order_.empty() && !right.under_limit && rows > kTooManyRows &&
      2 * ShareByColumn(*right.scan, path) > 1)
    return std::nullopt;

  Step other = planner_.Scan(*right.scan, right.conditions, sorted);
  // The order of an index is not that of a partitioned table.
  if (right.scan->table.partitions != nullptr && !other.ordering.Satisfies(sorted.order))
    return std::nullopt;
  merge.right_keys = planner_.Lower(merge.right_keys, other.layout);
  if (!informed) rows = std::max(left->plan->rows, other.plan->rows);
  merge.left = std::move(left->plan);
  merge.right = std::move(other.plan);
  Layout layout = std::move(left->layout);
  layout.insert(layout.end(), other.layout.begin(), other.layout.end());
  if (!others.empty()) merge.condition = MakeAnd(planner_.Lower(others, layout));
  return planner_.MakeStep(std::move(merge), std::move(layout), rows,
                           OrderingAfter(kind, std::move(left->ordering)));
}

Step JoinPlanner::HashOrLoop(JoinKind kind, Step left, Step right, Conditions conditions,
                             double rows) {
  const AttributeSet in_left = SetOf(left.layout);
  const AttributeSet in_right = SetOf(right.layout);

  HashJoinPlan hash;
  hash.kind = kind;
  Conditions others;
  for (ExpressionPtr& condition : conditions) {
    const std::optional<size_t> side = LeftSideOfKey(condition, in_left, in_right);
    if (!side || !planner_.Allows(PlanRewrite::kHashJoins)) {
      others.push_back(condition);
      continue;
    }
    std::vector<ExpressionPtr> keys = PartsOf(*condition);
    keys[*side] = planner_.Precomputed(keys[*side], &left);
    keys[1 - *side] = planner_.Precomputed(keys[1 - *side], &right);
    hash.left_keys.push_back(planner_.Lower(keys[*side], left.layout));
    hash.right_keys.push_back(planner_.Lower(keys[1 - *side], right.layout));
    condition = WithParts(*condition, std::move(keys));
  }
  Layout both = left.layout;
  both.insert(both.end(), right.layout.begin(), right.layout.end());
  const bool left_only =
      kind == JoinKind::kSemi || kind == JoinKind::kAnti || kind == JoinKind::kNullAnti;
  Layout layout = left_only ? left.layout : both;
  Ordering ordering = OrderingAfter(kind, std::move(left.ordering));
  // NOT IN must detect a null condition, which a hash join can do only for its keys.
  if (hash.left_keys.empty() || (kind == JoinKind::kNullAnti && !others.empty())) {
    NestedLoopPlan loop{.kind = kind, .left = std::move(left.plan), .right = std::move(right.plan)};
    if (!conditions.empty()) loop.condition = MakeAnd(planner_.Lower(conditions, both));
    return planner_.MakeStep(std::move(loop), std::move(layout), rows, std::move(ordering));
  }
  hash.left = std::move(left.plan);
  hash.right = std::move(right.plan);
  if (!others.empty()) hash.condition = MakeAnd(planner_.Lower(others, both));
  return planner_.MakeStep(std::move(hash), std::move(layout), rows, std::move(ordering));
}

// --- Entry points from PhysicalPlanner ---

Step PhysicalPlanner::BuildNode(const logical::Join& node, const Wanted& wanted) {
  Step rows = JoinPlanner(this).Build(node, wanted);
  if (!Allows(PlanRewrite::kOneTimeFilters)) return rows;
  return Gated(std::move(rows), OneTimeFiltersOf(node));
}

Step PhysicalPlanner::BuildNode(const logical::PairJoin& node, const Wanted& wanted) {
  return JoinPlanner(this).Build(node, wanted);
}

}  // namespace sql
