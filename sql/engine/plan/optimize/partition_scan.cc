#include "sql/engine/plan/optimize/partition_scan.h"

#include <algorithm>
#include <cmath>
#include <memory>
#include <numeric>
#include <optional>

#include "runtime/base/status_macros.h"
#include "runtime/tasks/interrupt.h"
#include "sql/engine/catalog/layout/partition_map.h"
#include "sql/engine/expression/literals.h"
#include "sql/engine/plan/bind/table_expression.h"
#include "sql/engine/plan/conditions/conditions.h"
#include "sql/engine/plan/optimize/access_path.h"
#include "sql/engine/plan/optimize/implication.h"
#include "sql/engine/plan/optimize/physical_planner.h"
#include "sql/engine/plan/optimize/whole_keys.h"
#include "sql/engine/types/internal_error.h"

namespace sql {

namespace {

// A merge holds a batch of each partition. With more partitions and no limit, a sort is better.
constexpr size_t kMergedLeavesMax = 32;

bool BoundsFollow(const PartitionLevel& level, const std::vector<OrderColumn>& order) {
  if (order.empty() || level.map.strategy() != Partitioning::Strategy::kRange) return false;
  for (size_t i = 0; i < std::min(order.size(), level.keys.size()); ++i) {
    const ColumnRef* const key = As<ColumnRef>(level.keys[i]);
    if (key == nullptr || key->slot != order[i].attribute ||
        order[i].order.descending != order[0].order.descending)
      return false;
  }
  return true;
}

// Plans the lookups of a join in one leaf. The attributes of the left row follow the leaf's.
Step LookUpInLeaf(const logical::Scan& scan, Conditions conditions, const AttributeSet& wanted,
                  size_t left_width, PhysicalPlanner* planner) {
  AccessPath path = ChooseAccess(
      {.table = scan.table, .conditions = conditions, .wanted = wanted, .for_lookup_join = true});
  if (scan.lock == RowLock::kNone) path.filter = std::move(conditions);
  Layout left(left_width);
  std::iota(left.begin(), left.end(), scan.table.table->columns.size());
  AttributeSet of_left;
  of_left.AddRange(left.front(), left.size());
  std::erase_if(path.filter, [&](const ExpressionPtr& condition) {
    return AttributesOf(*condition).HasAnyOf(of_left);
  });
  Layout layout = PhysicalPlanner::LayoutOf(scan.table, wanted, path.filter);
  ScanPlan plan = planner->MakeScan(scan, path, layout, left);
  return planner->MakeStep(std::move(plan), std::move(layout), path.rows);
}

// Returns the expression that a column stands for in an order, on the positions of the table.
// Returns null for a hidden column that belongs to no index.
ExpressionPtr OrderedValueAt(const TableColumns& table, size_t position) {
  const Column& column = table.table->columns[position];
  if (!column.hidden) return MakeColumnRef(column.type, position, column.name);
  if (table.rules == nullptr) return nullptr;
  for (const IndexRules& index : table.rules->indexes) {
    const auto key = std::ranges::find(index.expressions, position, &ComputedColumn::column);
    if (key != index.expressions.end()) return Relabelled(key->value, column.type);
  }
  return nullptr;
}

// `wanted` has no order yet. A leaf may lack the index that has the expression of a key.
Step ScanLeafInOrder(const logical::Scan& scan, Conditions conditions,
                     const std::vector<SortKey>& keys, Wanted wanted, PhysicalPlanner* planner) {
  for (const SortKey& key : keys) {
    const ColumnRef* const column = As<ColumnRef>(key.expression);
    const bool is_stored =
        column != nullptr && key.expression->type == scan.table.table->columns[column->slot].type;
    const std::optional<Attribute> attribute =
        is_stored ? column->slot : IndexedValueOf(scan.table, *key.expression);
    if (attribute) wanted.order.push_back({*attribute, key.order});
  }
  const bool has_columns = wanted.order.size() == keys.size();
  Step step = planner->Scan(scan, std::move(conditions),
                            has_columns ? wanted : Wanted{.attributes = wanted.attributes},
                            /*may_unite=*/false);
  if (has_columns && step.ordering.Satisfies(wanted.order)) return step;
  SortPlan sort{
      .input = step.plan, .keys = planner->Lower(keys, step.layout), .limit = wanted.first};
  return planner->MakeStep(std::move(sort), step.layout, std::min(step.plan->rows, wanted.rows));
}

// `search` is on the columns of the leaf.
Step SearchLeaf(const logical::Scan& scan, Conditions conditions, NearestSearch search,
                Wanted wanted, PhysicalPlanner* planner) {
  OrderColumn& order = wanted.order.emplace_back();
  AttributesOf(*search.vector).ForEach([&order](Attribute column) { order.attribute = column; });
  order.nearest = std::make_shared<const NearestSearch>(std::move(search));
  return planner->Scan(scan, std::move(conditions), wanted, /*may_unite=*/false);
}

// Whether it is better that the scan gives the order of `ordered` than that a sort above does.
bool OrderPays(const PartitionScan& ordered, const ScanPlan& whole, double rows_wanted) {
  const std::vector<size_t> leaves = ordered.Leaves({});
  if (leaves.empty()) return false;
  const bool limited = std::isfinite(rows_wanted);
  // The leaves of a union have different indexes, and the parent often has none.
  const bool is_union = whole.table->is_union();
  if ((ordered.bounds_are_in_order() || is_union) && limited) return true;
  if (!ordered.bounds_are_in_order() && !limited && leaves.size() > kMergedLeavesMax) return false;
  const absl::StatusOr<const LeafScan*> sample =
      ordered.PlanOf(whole, is_union ? leaves.back() : leaves.front());
  return sample.ok() && std::holds_alternative<ScanPlan>((*sample)->plan->node);
}

// Precondition: the conditions give one value, which is not null, to each column of a key across
// partitions. That key is valid, is not deferrable, and has an entry for each wanted row. So the
// leaves may be read in any order, and the first row ends the scan (SC-ACROSS). The snapshot of a
// transaction that has changed the schema may be older than the key, so it gets no such scan.
bool FindsOneRow(const Catalog& catalog, const TableColumns& table, const Conditions& conditions) {
  if (!table.estimator->Allows(PlanRewrite::kHomeFirst) || catalog.is_draft()) return false;
  return std::ranges::any_of(table.table->indexes, [&](const Index& index) {
    return index.across_partitions &&
           FixesUniqueKey({.table = table, .conditions = conditions}, index);
  });
}

// Adds what the bounds of a leaf say about its primary key, if that completes the key. The lookup
// then needs no secondary index, and so no second read.
absl::Status AddValuesOfBounds(const TableColumns& columns, Binding* binding,
                               Conditions* conditions) {
  const Table& leaf = *columns.table;
  Conditions all = *conditions;
  const Catalog& catalog = binding->catalog();
  for (const Table* table = &leaf; table->partition; table = catalog.ParentOf(*table)) {
    const Row& listed = table->partition->values;
    if (listed.size() != 1 || listed.front().is_null()) continue;
    const Table& parent = *catalog.ParentOf(*table);
    const Column& key = parent.columns[PartitionKeyColumns(parent).front()];
    const std::optional<size_t> column = key.hidden ? std::nullopt : leaf.FindColumn(key.name);
    if (!column || std::ranges::count(leaf.IdentifyingColumns(), *column) == 0) continue;
    ASSIGN_OR_RETURN(all.emplace_back(),
                     binding->resolver().MakeOperator(
                         "=", {binding->Ref(*column), MakeConstant(key.type, listed.front())}, -1));
  }
  if (FixesUniqueKey({.table = columns, .conditions = all}, leaf.primary()))
    *conditions = std::move(all);
  return absl::OkStatus();
}

// Leaves are pruned and planned when a run reaches them, and a template's literals are parameters
// by then. That serves as well as a constant only for the value of a comparison, and only if no
// leaf has a partial index. So the conditions get constants for all other literals.
Conditions WithLiteralsForLeaves(const PartitionTree& tree, Conditions conditions,
                                 OpenLiterals* literals) {
  const bool has_partial = std::ranges::any_of(tree.leaves(), [](const PartitionTree::Leaf& leaf) {
    return std::ranges::any_of(leaf.table->indexes, &Index::partial);
  });
  for (ExpressionPtr& condition : conditions) {
    const Call* const call = As<Call>(condition);
    const bool compares = call != nullptr ? call->function->comparison != Comparison::kNone
                                          : As<InExpression>(condition) != nullptr;
    if (has_partial || !compares) {
      condition = literals->Pinned(condition);
      continue;
    }
    std::vector<ExpressionPtr> parts = PartsOf(*condition);
    for (ExpressionPtr& part : parts) {
      if (!AttributesOf(*part).empty()) part = literals->Pinned(part);
    }
    condition = WithParts(*condition, std::move(parts));
  }
  return conditions;
}

// The plan of a leaf has no premises of its own. So it gets the predicates of the table's partial
// indexes as conditions, where only the parameters imply them.
Conditions WithImpliedPredicates(const TableColumns& table, Conditions conditions) {
  if (table.rules == nullptr) return conditions;
  const ExpressionPtr all = MakeAnd(conditions);
  for (const IndexRules& index : table.rules->indexes) {
    if (index.predicate == nullptr) continue;
    const ExpressionPtr predicate = OnAttributes(index.predicate, table.first);
    if (!Implies(all, predicate) && Implies(all, predicate, table.estimator->premises()))
      MoveBehind(&conditions, TermsOf(predicate));
  }
  return conditions;
}

}  // namespace

PartitionScan::PartitionScan(Request request)
    : request_(std::move(request)),
      bounds_are_in_order_(BoundsFollow(tree().node(0).level, order())) {}

// Precondition of pruning: a condition compares the key itself, under the key's collation, with a
// value that is fixed for the run. Pruning ignores all other conditions.
std::vector<size_t> PartitionScan::Leaves(const Evaluation& in) const {
  if (request_.disabled.Has(PlanRewrite::kPrunePartitions)) return PruneLeaves(tree(), {}, in);
  std::vector<size_t> leaves = PruneLeaves(tree(), request_.conditions, in);
  if (request_.row_keys) PruneByRowKeys(tree(), *request_.row_keys, in, &leaves);
  return leaves;
}

std::vector<std::vector<size_t>> PartitionScan::Chains(std::vector<size_t> leaves) const {
  std::vector<std::vector<size_t>> chains;
  if ((order().empty() || finds_one_row()) && !leaves.empty()) {
    chains.push_back(std::move(leaves));
    return chains;
  }
  const PartitionTree::Node& root = tree().node(0);
  std::vector<size_t> unordered;
  // Chain n has leaf n of each of the table's own partitions.
  for (size_t next = 0, last_branch = 0; const size_t leaf : leaves) {
    const size_t branch =
        std::ranges::upper_bound(root.branches, leaf, {}, &PartitionTree::Branch::first_leaf) -
        root.branches.begin() - 1;
    if (!bounds_are_in_order_ || branch == root.level.map.default_partition()) {
      unordered.push_back(leaf);
      continue;
    }
    if (std::exchange(last_branch, branch) != branch) next = 0;
    if (next == chains.size()) chains.emplace_back();
    chains[next++].push_back(leaf);
  }
  for (std::vector<size_t>& chain : chains) {
    if (order().front().order.descending) std::ranges::reverse(chain);
  }
  for (const size_t leaf : unordered) chains.push_back({leaf});
  return chains;
}

absl::StatusOr<const LeafScan*> PartitionScan::PlanOf(const ScanPlan& whole, size_t leaf) const {
  const runtime::OnLoop on_loop;
  if (const auto known = planned_.find(leaf); known != planned_.end()) return &known->second;
  ASSIGN_OR_RETURN(LeafScan scan, Guarded([&] { return Build(whole, leaf); }));
  // Another session may have planned it during an interrupt check, and may be using that plan.
  return &planned_.try_emplace(leaf, std::move(scan)).first->second;
}

bool PartitionScan::HasLongLeaves(const ScanPlan& whole) const {
  if (finds_one_row() || request_.leaf_rows < kManyEntries) return false;
  const std::vector<size_t> leaves = Leaves({});
  if (leaves.empty()) return false;
  const absl::StatusOr<const LeafScan*> sample = PlanOf(whole, leaves.front());
  return sample.ok() && (*sample)->is_long;
}

absl::StatusOr<LeafScan> PartitionScan::Build(const ScanPlan& whole, size_t leaf) const {
  const auto& [table, positions] = tree().leaves()[leaf];
  // The leaf's attributes start at 0, so they equal the positions of its columns.
  Binding binding(*request_.catalog, {}, /*sizes=*/nullptr, Isolation::kSerializable,
                  {.parameters = &request_.parameters});
  binding.estimator().set_disabled(request_.disabled);
  binding.AddSteps(request_.first_step + kStepsPerLeaf * leaf);
  logical::Scan scan{binding.ColumnsOf(*table, binding.AddTable(*table)), whole.lock};
  scan.table.rows = request_.leaf_rows;
  scan.table.by_primary_key = request_.by_primary_key;
  binding.estimator().AddPartition(&scan.table, request_.profile);
  std::optional<KeyTest> row_keys = request_.row_keys;
  if (row_keys) {
    for (ExpressionPtr& key : row_keys->values) key = tree().OnLeaf(key, leaf);
    scan.table.row_keys = &*row_keys;
  }
  Conditions conditions;
  for (const ExpressionPtr& condition : request_.conditions)
    conditions.push_back(tree().OnLeaf(condition, leaf));
  if (finds_one_row()) RETURN_IF_ERROR(AddValuesOfBounds(scan.table, &binding, &conditions));

  Wanted wanted{.attributes = {}};
  std::vector<SortKey> keys;
  if (!finds_one_row()) {  // A single row is in any order.
    wanted.rows = request_.rows_wanted;
    wanted.first = whole.limit;
    keys = sort_keys();
    for (SortKey& key : keys) key.expression = tree().OnLeaf(key.expression, leaf);
  }
  LeafScan result{.table = table};
  for (const size_t column : whole.columns) {
    result.sources.push_back(positions[column]);
    if (positions[column] != PartitionTree::Leaf::kAbsent) wanted.attributes.Add(positions[column]);
    if (column == tree().row_key_column()) result.key_slots = table->IdentifyingColumns();
    if (column == tree().extras_column()) result.extra_slots = tree().ExtrasOf(leaf);
  }
  for (const size_t column : result.key_slots) wanted.attributes.Add(column);
  for (const size_t column : result.extra_slots) wanted.attributes.Add(column);

  PhysicalPlanner planner(&binding);
  Step step;
  if (request_.left_width > 0) {
    step =
        LookUpInLeaf(scan, std::move(conditions), wanted.attributes, request_.left_width, &planner);
  } else if (request_.nearest != nullptr) {
    NearestSearch search = *request_.nearest;
    search.vector = tree().OnLeaf(search.vector, leaf);
    step = SearchLeaf(scan, std::move(conditions), std::move(search), wanted, &planner);
  } else {
    step = ScanLeafInOrder(scan, std::move(conditions), keys, wanted, &planner);
  }
  RETURN_IF_ERROR(planner.status());
  RETURN_IF_ERROR(runtime::CheckInterrupt());
  result.plan = step.plan;
  result.is_long = step.long_scan;
  for (std::vector<size_t>* columns : {&result.sources, &result.key_slots, &result.extra_slots}) {
    for (size_t& column : *columns) {
      const auto slot = std::ranges::find(step.layout, column);
      if (slot != step.layout.end()) column = slot - step.layout.begin();
    }
  }
  return result;
}

// --- Entry points from PhysicalPlanner ---

PartitionScan::Request PhysicalPlanner::RequestFor(const TableColumns& table, Conditions conditions,
                                                   const Layout& left) {
  const Catalog& catalog = binding_.catalog().unrecorded();
  Layout layout = RowLayout(*table.table, table.first);
  layout.insert(layout.end(), left.begin(), left.end());
  const size_t leaves = table.partitions->leaves().size();
  const Row* const parameters = binding_.estimator().run().parameters;
  std::optional<KeyTest> row_keys = FindWholeKeyTest(table, conditions);
  if (row_keys) row_keys->values = Lower(row_keys->values, layout);
  std::erase_if(conditions,
                [&table](const ExpressionPtr& one) { return ReadsRowKey(table, *one); });
  const Conditions of_leaves =
      binding_.literals() != nullptr
          ? WithLiteralsForLeaves(*table.partitions, conditions, binding_.literals())
          : WithImpliedPredicates(table, conditions);
  return {.catalog = &catalog,
          .tree = table.partitions,
          .conditions = Lower(of_leaves, layout),
          .row_keys = std::move(row_keys),
          .left_width = left.size(),
          .leaf_rows = table.rows / static_cast<double>(std::max<size_t>(1, leaves)),
          .first_step = binding_.AddSteps(PartitionScan::kStepsPerLeaf * leaves),
          .profile = binding_.estimator().ProfileOf(table),
          .parameters = parameters != nullptr ? *parameters : Row(),
          .by_primary_key = table.by_primary_key,
          .disabled = binding_.estimator().disabled()};
}

Conditions PhysicalPlanner::ComputeKeysFirst(const TableColumns& table, Conditions conditions,
                                             std::vector<SubqueryArgument>* keys) {
  for (ExpressionPtr& condition : conditions) {
    if (!Waits(*condition)) continue;
    std::vector<KeyTest> tests;
    AddKeyTests(table, condition, 0, &tests);
    condition = Rewrite(condition, [&](const ExpressionPtr& part) -> ExpressionPtr {
      const auto has_it = [&](const KeyTest& test) {
        return std::ranges::count(test.values, part) > 0;
      };
      if (!std::ranges::any_of(tests, has_it) || !Waits(*part)) return nullptr;
      keys->push_back({.variable = binding_.AddVariable(), .value = Lower(part, {})});
      return MakeExpression(part->type, VariableRef{keys->back().variable});
    });
  }
  return conditions;
}

Step PhysicalPlanner::ScanPartitions(const logical::Scan& scan, Conditions conditions,
                                     const AccessPath& path, const Wanted& wanted) {
  const TableColumns& table = scan.table;
  std::vector<SubqueryArgument> keys;
  conditions = ComputeKeysFirst(table, std::move(conditions), &keys);
  Conditions waiting = TakeWaiting(&conditions);
  const auto on_row_key = [&table](const ExpressionPtr& one) { return ReadsRowKey(table, *one); };
  std::ranges::copy_if(conditions, std::back_inserter(waiting), on_row_key);
  AttributeSet read = wanted.attributes;
  std::vector<OrderColumn> order;
  std::vector<SortKey> sort_keys;
  for (const OrderColumn& column : wanted.order) {
    const size_t position = column.attribute - table.first;
    const ExpressionPtr value =
        table.Has(column.attribute) ? OrderedValueAt(table, position) : nullptr;
    if (value == nullptr || column.nearest != nullptr) break;
    AddAttributes(*OnAttributes(value, table.first), &read);
    sort_keys.push_back({value, column.order});
    order.push_back({position, column.order});
  }
  Layout layout = LayoutOf(table, read, waiting);
  // ReadsOneRow() and the lock planner look at the spans and the filter. Nothing evaluates them.
  ScanPlan plan = MakeScan(scan, {.index = &table.table->primary()}, layout, {});
  if (path.unique && path.index == plan.index) plan.spans = path.spans;
  if (!path.filter.empty()) plan.filter = MakeAnd(path.filter);
  plan.keys = std::move(keys);

  PartitionScan::Request unordered = RequestFor(table, conditions, {});
  unordered.one_row = FindsOneRow(binding_.catalog(), table, conditions);
  unordered.nearest = SearchOf(wanted.order);
  bool ordered = order.size() == wanted.order.size() || unordered.nearest != nullptr;
  if (ordered) {
    PartitionScan::Request request = unordered;
    request.order = order;
    request.sort_keys = std::move(sort_keys);
    request.rows_wanted = wanted.rows;
    if (waiting.empty()) plan.limit = Lower(wanted.first, {});
    plan.partitions = std::make_shared<const PartitionScan>(std::move(request));
    ordered = order.empty() || OrderPays(*plan.partitions, plan, wanted.rows);
  }
  if (!ordered) {
    plan.limit = nullptr;
    plan.partitions = std::make_shared<const PartitionScan>(unordered);
  }
  const double rows = ordered ? std::min(path.rows, wanted.rows) : path.rows;
  Step step = Filter(MakeStep(std::move(plan), std::move(layout), rows), waiting);
  step.plan->rows = rows;
  if (ordered) step.ordering.columns = wanted.order;
  return step;
}

}  // namespace sql
