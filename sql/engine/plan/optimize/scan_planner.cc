// Plans table scans and subqueries.
#include <algorithm>
#include <numeric>
#include <string>
#include <utility>

#include "absl/strings/str_cat.h"
#include "sql/engine/catalog/layout/buckets.h"
#include "sql/engine/plan/bind/same_subquery.h"
#include "sql/engine/plan/conditions/conditions.h"
#include "sql/engine/plan/estimates/estimates.h"
#include "sql/engine/plan/optimize/column_costs.h"
#include "sql/engine/plan/optimize/guarded_keys.h"
#include "sql/engine/plan/optimize/index_probes.h"
#include "sql/engine/plan/optimize/physical_planner.h"
#include "sql/engine/plan/optimize/rewrite.h"
#include "sql/engine/types/error.h"

namespace sql {
namespace {

std::string RangeOfScan(const Binding& binding, const logical::Scan& scan) {
  if (scan.table.table->columns.empty()) return {};
  return std::string(binding.Info(scan.table.first).range);
}

// NOWAIT must see the rows of all buckets before it waits for a gap in one of them.
bool MergesBuckets(const AccessPath& path, RowLock lock) {
  const bool waits = lock != RowLock::kSharedNoWait && lock != RowLock::kExclusiveNoWait &&
                     lock != RowLock::kDeleteNoWait;
  return BucketsOf(*path.index) > 0 && (!path.ordering.columns.empty() || !waits);
}

// Removes and returns the first conditions, as long as they call a routine and read none of `own`.
Conditions TakeGates(Conditions* conditions, const AttributeSet& own) {
  bool leads = true;
  return TakeIf(conditions, [&](const ExpressionPtr& condition) {
    leads = leads && Waits(*condition) && !HasSubquery(condition) && !IsVolatile(condition) &&
            !AttributesOf(*condition).HasAnyOf(own);
    return leads;
  });
}

// Whether the rows that a condition selects can be kept for all runs of a subquery. A condition on
// an outer row is tested on the kept rows, where nothing can wait.
bool SuitsKeptRows(const ExpressionPtr& condition, const AttributeSet& own) {
  return !Waits(*condition) || (!HasSubquery(condition) && own.HasAll(AttributesOf(*condition)));
}

}  // namespace

// --- Tables ---

Layout RowLayout(const Table& table, Attribute first) {
  Layout layout(table.columns.size());
  std::iota(layout.begin(), layout.end(), first);
  return layout;
}

Layout PhysicalPlanner::LayoutOf(const TableColumns& table, const AttributeSet& wanted,
                                 const std::vector<ExpressionPtr>& filter) {
  AttributeSet read = wanted;
  for (const ExpressionPtr& condition : filter) AddAttributes(*condition, &read);
  Layout layout;
  for (size_t i = 0; i < table.table->columns.size(); ++i) {
    if (read.Has(table.first + i)) layout.push_back(table.first + i);
  }
  return layout;
}

ScanPlan PhysicalPlanner::MakeScan(const logical::Scan& scan, const AccessPath& path,
                                   const Layout& layout, const Layout& outer) {
  if (const Table& table = *scan.table.table; table.view && !table.view->populated) {
    mistake_.Update(SqlError(
        {.sqlstate = sqlstate::kNotInPrerequisiteState,
         .message = absl::StrCat("materialized view \"", table.name, "\" has not been populated"),
         .hint = "Use the REFRESH MATERIALIZED VIEW command."}));
  }
  ScanPlan plan{.table = scan.table.table,
                .index = path.index,
                .columns = {},
                .spans = {},
                .backward = path.backward,
                .lock = scan.lock,
                .range = RangeOfScan(binding_, scan),
                .nearest = SearchOf(path.ordering.columns),
                .merges_buckets = MergesBuckets(path, scan.lock)};
  plan.columns.reserve(layout.size());
  for (const Attribute attribute : layout) plan.columns.push_back(attribute - scan.table.first);
  plan.spans.reserve(path.spans.size());
  const auto lower = [&](std::vector<KeySpan::Bound> bounds) {
    for (KeySpan::Bound& bound : bounds) bound.value = Lower(bound.value, outer);
    return bounds;
  };
  for (const KeySpan& span : path.spans) {
    plan.spans.push_back({.prefix = Lower(span.prefix, outer),
                          .arrays = span.arrays,
                          .low = lower(span.low),
                          .high = lower(span.high),
                          .search = span.search,
                          .nulls = span.nulls,
                          .not_null = span.not_null,
                          .whole_key = span.whole_key});
  }
  if (!path.filter.empty()) plan.filter = MakeAnd(Lower(path.filter, layout));
  return plan;
}

Step PhysicalPlanner::ScanView(const logical::Scan& scan,
                               const std::vector<ExpressionPtr>& conditions, const Wanted& wanted) {
  const TableColumns& table = scan.table;
  Layout layout = LayoutOf(table, wanted.attributes, conditions);
  SystemViewPlan view{.view = table.table, .columns = {}, .range = RangeOfScan(binding_, scan)};
  for (const Attribute attribute : layout) view.columns.push_back(attribute - table.first);
  const auto keyed = ChooseViewLookup(binding_.catalog(), table, conditions);
  if (keyed) {
    view.lookup = keyed->lookup;
    view.keys = Lower(keyed->test.values, {});
    view.keys_in_array = keyed->test.array;
  }
  if (frame_ == nullptr || !frame_->repeated || table.table->sequence || AnyWaits(conditions) ||
      !Allows(PlanRewrite::kHashedScans) ||
      VolatilityOf(*MakeAnd(conditions)) == Volatility::kVolatile) {
    return Filter(MakeStep(std::move(view), std::move(layout), table.rows), conditions);
  }
  // A correlated subquery computes the view whole and keeps its rows: in its first run, or when
  // its lookups have cost about as much as a large view. Such a scan has no index.
  constexpr size_t kViewLookupsMax = 200;
  double rows = table.rows;
  for (const ExpressionPtr& condition : conditions) rows *= SelectivityOf(condition);
  Step step = MakeStep(ScanPlan{.table = table.table, .columns = view.columns, .spans = {}}, layout,
                       std::max(1.0, rows));
  AddHashedScan(scan, conditions, wanted, /*cost=*/0, &step);
  if (keyed && !AttributesOf(keyed->test.values).empty()) {
    auto& plan = std::get<ScanPlan>(step.plan->node);
    HashedScan hashed = *plan.hashed;
    hashed.after_runs = kViewLookupsMax;
    hashed.lookup =
        Filter(MakeStep(std::move(view), std::move(layout), table.rows), conditions).plan;
    plan.hashed = std::make_shared<HashedScan>(std::move(hashed));
  }
  return step;
}

Step PhysicalPlanner::Scan(const logical::Scan& scan, std::vector<ExpressionPtr> conditions,
                           const Wanted& wanted, bool may_unite) {
  const TableColumns& table = scan.table;
  const AttributeSet own = table.attributes();
  if (AnyWaits(conditions) && Allows(PlanRewrite::kCallOnce)) {
    // The gates precede all other conditions, so every row would reach them.
    if (const Conditions gates = TakeGates(&conditions, own); !gates.empty())
      return Gated(Scan(scan, std::move(conditions), wanted, may_unite), gates);
  }
  GuardKeys(own, &conditions);
  if (table.table->indexes.empty()) return ScanView(scan, conditions, wanted);
  AccessPath path = ChooseAccess({.table = table,
                                  .conditions = conditions,
                                  .wanted = wanted.attributes,
                                  .order = wanted.order,
                                  .rows_wanted = wanted.rows,
                                  .may_unite = may_unite});
  if (!path.branches.empty()) return ScanUnion(scan, path, wanted.attributes, this);
  const bool may_hash = frame_ != nullptr && frame_->repeated && IsShared(scan.lock) &&
                        Allows(PlanRewrite::kHashedScans) && SearchOf(wanted.order) == nullptr;
  if (table.partitions != nullptr) {
    Step step = ScanPartitions(scan, conditions, path, wanted);
    // A condition on ctid puts a filter above the scan.
    if (may_hash && !AnyWaits(conditions) && std::holds_alternative<ScanPlan>(step.plan->node))
      AddHashedScan(scan, std::move(conditions), wanted, path.cost, &step);
    return step;
  }
  // Without locks, a row need not match the index entry that led to it.
  if (scan.lock == RowLock::kNone) path.filter = conditions;
  Layout layout = LayoutOf(table, wanted.attributes, path.filter);
  const Conditions waiting = TakeWaiting(&path.filter);
  std::vector<SubqueryArgument> keys;
  ReplaceKeys(&path, [&](const ExpressionPtr& key) {
    if (!Waits(*key)) return key;
    keys.push_back({.variable = binding_.AddVariable(), .value = Lower(key, {})});
    return MakeExpression(key->type, VariableRef{keys.back().variable});
  });
  ScanPlan plan = MakeScan(scan, path, layout, {});
  plan.keys = std::move(keys);
  // A scan that locks its rows follows the entries of a secondary index, even if that is covering.
  const bool follows = scan.lock != RowLock::kPlain && scan.lock != RowLock::kNone &&
                       path.index != &table.table->primary();
  const bool is_long = path.covering && !follows && !path.unique && path.entries >= kManyEntries &&
                       Allows(PlanRewrite::kAtShards);
  plan.filter_at_shards =
      is_long && plan.filter != nullptr && IsShared(scan.lock) && 2 * path.rows <= path.entries;
  double rows = path.rows;
  if (path.ordering.Satisfies(wanted.order)) {
    rows = std::min(rows, wanted.rows);
    if (waiting.empty()) plan.limit = Lower(wanted.first, {});
  }
  Step step = MakeStep(std::move(plan), std::move(layout), rows, std::move(path.ordering));
  step.long_scan = is_long && !AnyWaits(conditions);
  if (may_hash && std::ranges::none_of(waiting, IsVolatile)) {
    std::erase_if(conditions, [&waiting](const ExpressionPtr& condition) {
      return std::ranges::count(waiting, condition) > 0;
    });
    AddHashedScan(scan, std::move(conditions), wanted, path.cost, &step);
  }
  step = Filter(std::move(step), waiting);
  step.plan->rows = rows;
  return step;
}

// --- Subqueries ---

namespace {

// Adds a key and its probe if the condition equates a column in `own` with an outer value.
void AddHashKey(const ExpressionPtr& condition, const AttributeSet& own, HashedScan* hashed) {
  const Call* const call = As<Call>(condition);
  if (call == nullptr || call->function->comparison != Comparison::kEqual) return;
  for (const size_t side : {0, 1}) {
    if (!own.HasAll(AttributesOf(*call->arguments[side])) ||
        own.HasAnyOf(AttributesOf(*call->arguments[1 - side])))
      continue;
    hashed->keys.push_back(Relabelled(call->arguments[side], call->function->arguments[0]));
    hashed->probes.push_back(call->arguments[1 - side]);
    return;
  }
}

}  // namespace

// The switch comes when the single runs have cost as much as reading all rows would. The total is
// then at most twice that of the better choice, however many outer rows there are.
//
// Precondition: no condition is volatile, all suit kept rows, and the scan takes no exclusive lock.
void PhysicalPlanner::AddHashedScan(const logical::Scan& scan, Conditions conditions,
                                    const Wanted& wanted, double cost, Step* step) {
  constexpr double kTestsPerRead = 10;  // Testing a kept row is much cheaper than reading one.
  constexpr double kLookupsMin = 16;    // A few lookups must not lock a whole table.
  constexpr size_t kWholeScansMax = 3;  // An EXISTS without an index may never stop early.
  const AttributeSet own = scan.table.attributes();
  const auto suits = [&own](const ExpressionPtr& condition) {
    return !IsVolatile(condition) && SuitsKeptRows(condition, own);
  };
  if (!std::ranges::all_of(conditions, suits)) return;
  const Conditions correlated = TakeIf(&conditions, [&](const ExpressionPtr& condition) {
    return !own.HasAll(AttributesOf(*condition));
  });
  HashedScan hashed{.number = step->plan->step};
  for (const ExpressionPtr& condition : correlated) AddHashKey(condition, own, &hashed);

  Wanted read{.attributes = AttributesOf(correlated)};
  for (const Attribute attribute : step->layout) read.attributes.Add(attribute);
  if (step->ordering.Satisfies(wanted.order)) read.order = wanted.order;
  for (const OrderColumn& column : read.order) read.attributes.Add(column.attribute);
  const auto is_stored = [&](const OrderColumn& column) {
    return own.Has(column.attribute) &&
           !scan.table.table->columns[column.attribute - scan.table.first].is_index_expression();
  };
  if (!std::ranges::all_of(read.order, is_stored)) return;
  if (!scan.table.table->indexes.empty()) {
    const AccessPath path =
        ChooseAccess({.table = scan.table, .conditions = conditions, .wanted = read.attributes});
    if (frame_->gives_way && cost < path.cost && !correlated.empty()) return;
    double tests = path.rows;
    for (const ExpressionPtr& key : hashed.keys) {
      const std::optional<double> values = binding_.estimator().GroupsOf({key}, path.rows);
      tests *= values ? 1 / *values : kEqualSelectivity;
    }
    const bool only_keys = !correlated.empty() && hashed.keys.size() == correlated.size();
    if (!only_keys && tests > kTestsPerRead * (kRoundTripCost + cost)) return;
    hashed.after_runs = static_cast<size_t>(
        cost >= path.cost ? 1
                          : std::max(kLookupsMin, kKeepCost * path.cost / (kRoundTripCost + cost)));
    const auto& each = std::get<ScanPlan>(step->plan->node);
    if (each.spans.empty() && each.partitions == nullptr && only_keys)
      hashed.after_runs = std::min(hashed.after_runs, kWholeScansMax);
    if (read.order.empty()) hashed.announced_min = RunsWorthOneScan(scan, path, hashed, cost);
    frame_->wants_runs |= hashed.announced_min < hashed.after_runs;
  }

  Frame* const frame = std::exchange(frame_, nullptr);
  Step all = StartWith(Scan(scan, std::move(conditions), read), step->layout);
  frame_ = frame;
  if (!all.ordering.Satisfies(read.order)) {
    SortPlan sort{.input = all.plan, .keys = {}};
    for (const OrderColumn& column : read.order)
      sort.keys.push_back({Lower(binding_.Ref(column.attribute), all.layout), column.order});
    all = MakeStep(std::move(sort), all.layout, all.plan->rows);
  }
  hashed.all = all.plan;
  hashed.keys = Lower(hashed.keys, all.layout);
  hashed.probes = Lower(hashed.probes, {});
  hashed.condition = MakeAnd(Lower(correlated, all.layout));
  std::get<ScanPlan>(step->plan->node).hashed = std::make_shared<HashedScan>(std::move(hashed));
  step->ordering = {.columns = read.order};
  step->long_scan = false;
}

Step PhysicalPlanner::Scan(const logical::WorkingTable& table, const Conditions& conditions) {
  Step all = BuildNode(table, {});
  if (table.query == nullptr || frame_ == nullptr || !frame_->repeated ||
      !Allows(PlanRewrite::kHashedScans) || AnyWaits(conditions) ||
      VolatilityOf(*MakeAnd(conditions)) == Volatility::kVolatile)
    return Filter(std::move(all), conditions);
  // A materialized query has no index, so a correlated subquery searches a hash table of its rows.
  AttributeSet own;
  for (const Attribute column : table.columns) own.Add(column);
  HashedScan hashed{.number = all.plan->step, .after_runs = 1};
  for (const ExpressionPtr& condition : conditions) {
    if (!own.HasAll(AttributesOf(*condition))) AddHashKey(condition, own, &hashed);
  }
  if (hashed.keys.empty()) return Filter(std::move(all), conditions);
  hashed.all = all.plan;
  hashed.keys = Lower(hashed.keys, all.layout);
  hashed.probes = Lower(hashed.probes, {});
  hashed.condition = MakeAnd(Lower(conditions, all.layout));
  ScanPlan scan{.columns = std::vector<size_t>(all.layout.size()),
                .spans = {},
                .hashed = std::make_shared<HashedScan>(std::move(hashed))};
  return MakeStep(std::move(scan), std::move(all.layout),
                  std::max(1.0, table.rows * kEqualSelectivity));
}

PhysicalPlanner::Frame PhysicalPlanner::FrameFor(const AttributeSet& outer) const {
  return {.around = frame_, .repeated = !outer.empty() || (frame_ != nullptr && frame_->repeated)};
}

PhysicalPlanner::Arguments PhysicalPlanner::ArgumentsOf(const Frame& frame, const Layout& layout) {
  Arguments arguments;
  for (const auto& [attribute, variable] : frame.variables) {
    arguments.push_back({.variable = variable, .value = Lower(binding_.Ref(attribute), layout)});
  }
  return arguments;
}

PlanPtr PhysicalPlanner::BuildSubquery(const logical::Subquery& subquery, Frame* frame) {
  frame_ = frame;
  Wanted wanted;
  std::vector<Query::Column> columns;
  if (subquery.value != nullptr) {
    AddAttributes(*subquery.value, &wanted.attributes);
    columns.push_back({.name = binding_.Info(subquery.result).name, .value = subquery.value});
  }
  if (subquery.kind == SubqueryPlan::Kind::kExists) wanted.rows = 1;
  Step query = Build(*subquery.query, wanted);
  if (subquery.value != nullptr) query = Project(std::move(query), columns);
  frame_ = frame->around;
  return query.plan;
}

std::shared_ptr<const Subplan> PhysicalPlanner::SubplanOf(const SubqueryExpression& expression) {
  Binding::InlineSubquery& bound = binding_.inline_subqueries()[expression.number];
  if (bound.plan != nullptr) return bound.plan;
  Subplan plan{
      .kind = bound.subquery.kind, .query = nullptr, .variables = {}, .compared = bound.compared};
  Frame frame{.around = frame_, .repeated = !bound.outer.empty()};
  for (const Attribute attribute : bound.outer) {
    plan.variables.push_back(binding_.AddVariable());
    frame.variables.emplace_back(attribute, plan.variables.back());
  }
  bound.subquery = Simplify(std::move(bound.subquery), &binding_.estimator());
  plan.query = BuildSubquery(bound.subquery, &frame);
  bound.plan = std::make_shared<const Subplan>(std::move(plan));
  return bound.plan;
}

Step PhysicalPlanner::Apply(Step input, const logical::Subquery& subquery) {
  Frame frame = FrameFor(OuterAttributesOf(*subquery.query));
  PlanPtr query = BuildSubquery(subquery, &frame);
  const double rows = input.plan->rows;
  SubqueryPlan plan{.kind = subquery.kind,
                    .input = std::move(input.plan),
                    .subquery = std::move(query),
                    .arguments = ArgumentsOf(frame, input.layout),
                    .shared = frame.variables.empty(),
                    .announces_runs = frame.wants_runs};
  input.layout.push_back(subquery.result);
  return MakeStep(std::move(plan), std::move(input.layout), rows, std::move(input.ordering));
}

Step PhysicalPlanner::BuildNode(const logical::Apply& node, const Wanted& wanted) {
  if (IsUnused(node.subquery.result, wanted) && !IsVolatileSubquery(&binding_, node.subquery))
    return Build(*node.input, wanted);
  Wanted below = wanted;
  const auto ours = [&](const OrderColumn& column) {
    return column.attribute == node.subquery.result;
  };
  if (std::any_of(wanted.order.begin(), wanted.order.end(), ours))
    below = {.attributes = wanted.attributes};
  below.attributes.AddAll(OuterAttributesOf(node.subquery));
  const bool has_effects = !below.order.empty() && IsVolatileSubquery(&binding_, node.subquery);
  return Apply(has_effects ? BuildBelowEffects(node.input, below) : Build(*node.input, below),
               node.subquery);
}

Step PhysicalPlanner::LateralJoin(JoinKind kind, Step left, const logical::Relation& right,
                                  const std::vector<ExpressionPtr>& conditions,
                                  const AttributeSet& wanted, bool gives_way) {
  Frame frame = FrameFor(OuterAttributesOf(right));
  frame.gives_way = gives_way;
  frame_ = &frame;
  const bool left_only = kind == JoinKind::kSemi || kind == JoinKind::kAnti;
  Wanted inside{.attributes = wanted};
  if (left_only && conditions.empty()) inside.rows = 2;
  for (const ExpressionPtr& condition : conditions) AddAttributes(*condition, &inside.attributes);
  Step query = Build(right, inside);
  frame_ = frame.around;

  const double rows = left.plan->rows * query.plan->rows;
  LateralJoinPlan plan{.kind = kind,
                       .input = std::move(left.plan),
                       .subquery = std::move(query.plan),
                       .arguments = ArgumentsOf(frame, left.layout)};
  for (size_t slot = 0; slot < left.layout.size(); ++slot) {
    if (!inside.attributes.Has(left.layout[slot])) plan.unneeded.push_back(slot);
  }
  Layout layout = std::move(left.layout);
  layout.insert(layout.end(), query.layout.begin(), query.layout.end());
  if (!conditions.empty()) plan.condition = MakeAnd(Lower(conditions, layout));
  if (left_only) layout.resize(layout.size() - query.layout.size());
  left.ordering.total = left.ordering.total && left_only;
  return MakeStep(std::move(plan), std::move(layout), rows, std::move(left.ordering));
}

}  // namespace sql
