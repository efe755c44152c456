// Plans the step that locks rows after they were read, and its recheck (TX-ROW-LOCKS).
//
// READ COMMITTED evaluates a query again for a row that has changed since the snapshot, as
// PostgreSQL's EvalPlanQual does. The recheck is a copy of the query in which each table of FROM
// has only the row that it contributed. Subqueries still read the snapshot.
#include <algorithm>
#include <utility>

#include "runtime/tasks/interrupt.h"
#include "sql/engine/plan/optimize/physical_planner.h"

namespace sql {
namespace {

// Builds the logical tree of a recheck. It runs as a subquery of the changed row.
class RecheckBuilder {
 public:
  explicit RecheckBuilder(const logical::LockRows& node) : changing_(node.input->attributes) {
    for (const TableColumns& table : node.tables) {
      locked_.AddRange(table.first, table.table->columns.size());
      for (const IndexColumn& key : table.table->primary().columns)
        keys_.Add(table.first + key.column);
    }
    changing_.Remove(keys_);
  }

  // Whether Of() has kept the old result of a subquery because primary keys do not change.
  bool relies_on_keys() const { return relies_on_keys_; }

  logical::RelationPtr Of(const logical::RelationPtr& relation) const {
    if (const auto* const subquery = logical::As<logical::Subquery>(relation)) {
      return Changes(OuterAttributesOf(*subquery)) ? relation : OuterRow(relation->attributes);
    }
    if (!relation->attributes.HasAnyOf(locked_)) return OuterRow(relation->attributes);
    return std::visit([&](const auto& node) { return Of(node, *relation); }, relation->node);
  }

 private:
  using Relation = logical::Relation;

  bool Changes(const AttributeSet& used) const {
    if (used.HasAnyOf(changing_)) return true;
    relies_on_keys_ |= used.HasAnyOf(keys_);
    return false;
  }

  static logical::RelationPtr OuterRow(const AttributeSet& attributes) {
    logical::Values row{.rows = {{}}, .columns = {}, .repeats_outer_row = true};
    attributes.ForEach([&](Attribute attribute) { row.columns.push_back(attribute); });
    return logical::Make(std::move(row));
  }
  // Rechecks `input`, and keeps the old values that `step` has added to it.
  logical::RelationPtr KeepResults(const logical::RelationPtr& input, const Relation& step) const {
    AttributeSet added = step.attributes;
    added.Remove(input->attributes);
    return logical::Make(logical::Join{.inputs = {Of(input), OuterRow(added)}, .conditions = {}});
  }

  logical::RelationPtr Of(logical::Join node, const Relation&) const {
    for (logical::RelationPtr& input : node.inputs) input = Of(input);
    return logical::Make(std::move(node));
  }
  logical::RelationPtr Of(logical::PairJoin node, const Relation&) const {
    node.left = Of(node.left);
    if (node.kind < JoinKind::kSemi) {
      node.right = Of(node.right);
    } else if (!Changes(AttributesOf(node.conditions)) &&
               !Changes(OuterAttributesOf(*node.right))) {
      return node.left;
    }
    return logical::Make(std::move(node));
  }
  logical::RelationPtr Of(logical::Extend node, const Relation&) const {
    node.input = Of(node.input);
    return logical::Make(std::move(node));
  }
  logical::RelationPtr Of(logical::With node, const Relation&) const {
    node.input = Of(node.input);
    return logical::Make(std::move(node));
  }
  logical::RelationPtr Of(logical::Apply node, const Relation& step) const {
    if (!Changes(OuterAttributesOf(node.subquery))) return KeepResults(node.input, step);
    node.input = Of(node.input);
    return logical::Make(std::move(node));
  }
  logical::RelationPtr Of(const logical::Window& node, const Relation& step) const {
    return KeepResults(node.input, step);
  }
  template <typename Other>
  logical::RelationPtr Of(const Other& node, const Relation& step) const {
    // Steps that sort, limit or lock have nothing to do for one row.
    if constexpr (requires { node.input; }) {
      return Of(node.input);
    } else {
      return OuterRow(step.attributes);
    }
  }

  AttributeSet locked_;
  AttributeSet changing_;  // The attributes that may differ between two versions of the row.
  AttributeSet keys_;
  mutable bool relies_on_keys_ = false;
};

bool RechecksKeys(const logical::LockRows& node) {
  const RecheckBuilder builder(node);
  builder.Of(node.input);
  return !builder.relies_on_keys();
}

// Whether the statement may read rows besides those that it changes.
bool ReadsOtherRows(Binding* binding) {
  return binding->scans_tables() || !binding->materialized().empty() ||
         (binding->resolver().traits() & kReadsRows) != 0;
}

// Lets the input of a serializable FOR UPDATE take the delete locks itself, which saves a round
// trip. That needs a scan that returns each row that it reads, or that reads only one.
bool TakeDeleteLocksIn(Plan* input) {
  auto* const scan = std::get_if<ScanPlan>(&input->node);
  if (scan == nullptr ||
      (scan->lock != RowLock::kExclusive && scan->lock != RowLock::kExclusiveNoWait)) {
    return false;
  }
  if (scan->filter != nullptr && !ReadsOneRow(*scan)) return false;
  scan->lock = scan->lock == RowLock::kExclusive ? RowLock::kDelete : RowLock::kDeleteNoWait;
  return true;
}

}  // namespace

PlanPtr PhysicalPlanner::BuildRecheck(const logical::LockRows& node, const Layout& layout,
                                      Frame* frame) {
  frame_ = frame;
  const Step recheck = BuildWith(*RecheckBuilder(node).Of(node.input), layout, {});
  frame_ = frame->around;
  return recheck.plan;
}

Step PhysicalPlanner::BuildNode(const logical::LockRows& node, const Wanted& wanted) {
  // The scans of a serializable FOR UPDATE have locked the rows, and the step adds delete locks.
  const bool strengthens = binding_.isolation() == Isolation::kSerializable &&
                           node.wait != LockRowsPlan::Wait::kSkip && node.lock == RowLock::kDelete;
  if (strengthens && node.tables.size() == 1 && !node.skips_own_changes) {
    Step alone = Build(*node.input, wanted);
    if (TakeDeleteLocksIn(alone.plan.get())) return alone;
  }
  LockRowsPlan plan{.input = nullptr, .tables = {}, .lock = node.lock, .wait = node.wait};
  Layout layout;
  for (const TableColumns& table : node.tables) {
    plan.tables.push_back(table.table);
    plan.partitions.push_back(table.partitions);
    for (const Attribute column : RowLayout(*table.table, table.first)) layout.push_back(column);
  }
  wanted.attributes.ForEach([&](Attribute attribute) {
    if (node.input->attributes.Has(attribute) && std::ranges::count(layout, attribute) == 0)
      layout.push_back(attribute);
  });
  Wanted below = wanted;
  // Any number of rows may be dropped, unless the scans have locked them.
  if (!strengthens || node.skips_own_changes) below.first = nullptr;
  for (const Attribute attribute : layout) below.attributes.Add(attribute);

  const bool rechecks =
      binding_.isolation() == Isolation::kReadCommitted && !runtime::Interrupted();
  plan.follows_moves =
      rechecks && RechecksKeys(node) && (node.lock != RowLock::kExistence || wanted.order.empty());
  Frame frame{.around = frame_, .repeated = true};
  if (rechecks) plan.recheck = BuildRecheck(node, layout, &frame);
  for (const auto& [attribute, variable] : frame.variables) below.attributes.Add(attribute);

  Step input = StartWith(Build(*node.input, below), layout);
  // A change of a row that is named by its key alone needs no recheck: the scan can lock and read
  // it at once, if nothing else in the statement reads the snapshot. That also locks an absent key,
  // which a locking clause is expected not to do.
  if (auto* const scan = std::get_if<ScanPlan>(&input.plan->node);
      scan != nullptr && rechecks && node.for_change && ReadsOneRow(*scan) &&
      scan->filter == nullptr && !ReadsOtherRows(&binding_)) {
    scan->lock =
        node.lock == RowLock::kDelete ? RowLock::kDeleteSameRow : RowLock::kExclusiveSameRow;
    scan->hashed = nullptr;
    return input;
  }
  if (strengthens && node.skips_own_changes && TakeDeleteLocksIn(input.plan.get()))
    plan.lock = RowLock::kNone;
  plan.input = input.plan;
  plan.width = layout.size();
  plan.rechecks_deleted = node.rechecks_deleted;
  plan.skips_own_changes = node.skips_own_changes;
  if (wanted.order.empty()) plan.limit = Lower(wanted.first, {});
  plan.arguments = ArgumentsOf(frame, input.layout);
  // A new version of a row stays at the position of the old one.
  if (rechecks && (node.lock != RowLock::kExistence || plan.follows_moves)) input.ordering = {};
  return MakeStep(std::move(plan), std::move(layout), input.plan->rows, input.ordering);
}

}  // namespace sql
