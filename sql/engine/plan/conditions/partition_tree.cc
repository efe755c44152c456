#include "sql/engine/plan/conditions/partition_tree.h"

#include <algorithm>
#include <string>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "runtime/base/status_macros.h"
#include "runtime/tasks/interrupt.h"
#include "sql/engine/catalog/layout/inheritance.h"
#include "sql/engine/catalog/oids.h"
#include "sql/engine/expression/evaluator.h"
#include "sql/engine/expression/functions/objects/object_text.h"
#include "sql/engine/expression/resolver/collations.h"
#include "sql/engine/plan/attribute.h"
#include "sql/engine/plan/conditions/conditions.h"
#include "sql/engine/plan/conditions/normal_form.h"
#include "sql/engine/plan/definitions/definition_binder.h"
#include "sql/engine/types/error.h"
#include "sql/engine/types/format.h"
#include "sql/engine/types/internal_error.h"

namespace sql {

namespace {

std::vector<size_t> SameColumnsIn(const Table& to, const Table& from) {
  std::vector<size_t> positions(from.columns.size(), PartitionTree::Leaf::kAbsent);
  for (size_t i = 0; i < positions.size(); ++i) {
    const Column& column = from.columns[i];
    if (column.hidden) continue;
    const bool in_place = i < to.columns.size() && to.columns[i].name == column.name;
    positions[i] = in_place ? i : to.FindColumn(column.name).value_or(positions[i]);
  }
  return positions;
}

// Binds the key of `table` to a row of `reader`, which is one of its ancestors or partitions.
absl::StatusOr<PartitionLevel> BindLevel(const Catalog& catalog, const Table& table,
                                         std::vector<const Table*> partitions,
                                         const Table& reader) {
  PartitionLevel level{.table = &table, .map = PartitionMap(table, std::move(partitions))};
  const std::vector<size_t> positions = SameColumnsIn(reader, table);
  for (const size_t position : PartitionKeyColumns(table)) {
    const Column& column = table.columns[position];
    ExpressionPtr key = MakeColumnRef(column.type, position, column.name);
    if (column.is_index_expression()) {
      const BindingStoredKeys stored_keys;
      ASSIGN_OR_RETURN(key, BindTableExpression(catalog, column.generation, &table, column.type));
    }
    level.keys.push_back(Rewrite(key, [&](const ExpressionPtr& part) -> ExpressionPtr {
      const ColumnRef* const read = As<ColumnRef>(part);
      return read ? MakeColumnRef(part->type, positions[read->slot], read->name) : nullptr;
    }));
  }
  return level;
}

bool HasOwnRules(const Catalog& catalog, const Table& parent, const Table& partition) {
  const auto is_own = [](const auto& part) { return part.parent.empty(); };
  const auto is_own_trigger = [](const Trigger& trigger) { return !trigger.inherited; };
  const auto generated_columns = [](const Table& table) {
    return std::ranges::count_if(table.columns, [](const Column& column) {
      return column.generated() && !column.is_index_expression();
    });
  };
  return partition.checks.size() > parent.checks.size() ||
         generated_columns(partition) > generated_columns(parent) ||
         std::ranges::any_of(partition.foreign_keys, is_own) ||
         std::ranges::any_of(partition.triggers, is_own_trigger) ||
         !catalog.ReferencesTo(partition.id).empty();
}

}  // namespace

absl::StatusOr<Row> PartitionLevel::KeyOf(const Row& row) const {
  Row key;
  key.reserve(keys.size());
  for (const ExpressionPtr& part : keys) {
    ASSIGN_OR_RETURN(key.emplace_back(), Evaluate(*part, {.row = &row}));
  }
  return key;
}

runtime::Task<absl::StatusOr<Row>> PartitionLevel::AwaitKey(const Row* row,
                                                            const SessionFacts* session) const {
  RowEvaluator key(&keys, {.row = row, .session = session});
  if (!key.Run()) co_await key.Finish();
  co_return key.TakeRow();
}

// --- PartitionTree ---

absl::StatusOr<PartitionTree> PartitionTree::Make(const Catalog& catalog, const Table& table) {
  PartitionTree tree(&catalog.unrecorded());
  tree.table_oid_column_ = *table.FindColumn(table.partitioning->table_oid);
  tree.row_key_column_ = *table.FindColumn(table.partitioning->row_key);
  RETURN_IF_ERROR(table.is_union() ? tree.AddLeavesOfUnion(table) : tree.AddNode(table, table));
  return tree;
}

absl::Status PartitionTree::AddNode(const Table& root, const Table& table) {
  RETURN_IF_ERROR(runtime::CheckInterrupt());
  ASSIGN_OR_RETURN(PartitionLevel level,
                   BindLevel(*catalog_, table, catalog_->PartitionsOf(table), root));
  Node& node = nodes_.emplace_back(Node{std::move(level)});
  for (const Table* partition : node.level.map.partitions()) {
    node.branches.push_back({.first_leaf = leaves_.size()});
    if (HasOwnRules(*catalog_, table, *partition)) with_own_rules_.push_back(partition);
    if (partition->partitioning) {
      node.branches.back().node = nodes_.size();
      RETURN_IF_ERROR(AddNode(root, *partition));
    } else {
      AddLeaf(root, *partition);
      for (const Index& index : partition->indexes) AddLeafIndex(*partition, index);
    }
  }
  return absl::OkStatus();
}

void PartitionTree::AddLeaf(const Table& root, const Table& table) {
  leaf_by_oid_[OidOf(table)] = leaves_.size();
  leaves_.push_back({&table, SameColumnsIn(table, root)});
  for (const Trigger& trigger : table.triggers) {
    if (!trigger.for_each_row) continue;
    triggered_events_ |= trigger.events;
    // A WHEN clause may call a function that reads the table.
    if (trigger.timing == Trigger::Timing::kBefore || !trigger.condition.empty())
      preceded_events_ |= trigger.events;
  }
}

void PartitionTree::AddLeafIndex(const Table& leaf, const Index& index) {
  if (index.inverted || index.partial()) return;
  Index pattern{.id = {}, .name = {}, .columns = {}, .method = index.method};
  for (IndexColumn key : index.columns) {
    const Column& column = leaf.columns[key.column];
    const std::optional<size_t> position = table().FindColumn(column.name);
    if (column.hidden || !position) break;
    key.column = *position;
    pattern.columns.push_back(std::move(key));
  }
  const auto is_same = [&pattern](const Index& other) {
    return other.method == pattern.method && !other.invalid && !other.partial() &&
           std::ranges::mismatch(pattern.columns, other.columns, {}, &IndexColumn::column,
                                 &IndexColumn::column)
                   .in1 == pattern.columns.end();
  };
  if (!pattern.columns.empty() && std::ranges::none_of(table().indexes, is_same) &&
      std::ranges::none_of(leaf_indexes_, is_same)) {
    leaf_indexes_.push_back(std::move(pattern));
  }
}

absl::Status PartitionTree::AddLeavesOfUnion(const Table& united) {
  extras_column_ = *united.FindColumn(united.partitioning->extras);
  nodes_.push_back({.level = {.table = &united, .map = PartitionMap(united, {})}});
  const Table& parent = *catalog_->FindTable(united.id);
  with_own_rules_ = DescendantsOf(*catalog_, parent);
  with_own_rules_.insert(with_own_rules_.begin(), &parent);
  AttributeSet restricted;
  for (const Table* leaf : with_own_rules_) {
    RETURN_IF_ERROR(runtime::CheckInterrupt());
    AddLeaf(united, *leaf);
    std::vector<size_t>& positions = leaves_.back().columns;
    // A query may name the hidden row id of tables without a primary key.
    const size_t key = parent.primary().columns.front().column;
    const size_t own_key = leaf->primary().columns.front().column;
    if (parent.columns[key].hidden && leaf->columns[own_key].hidden) positions[key] = own_key;
    std::vector<size_t>& extras = extras_.emplace_back();
    for (size_t i = 0; i < leaf->columns.size(); ++i) {
      if (!leaf->columns[i].hidden && std::ranges::count(positions, i) == 0) extras.push_back(i);
    }
    RETURN_IF_ERROR(AddChecksOfLastLeaf());
    restricted.AddAll(AttributesOf(checks_.back()));
  }
  restricted.ForEach([&](size_t position) {
    const Column& column = united.columns[position];
    nodes_.front().level.keys.push_back(MakeColumnRef(column.type, position, column.name));
  });
  return absl::OkStatus();
}

absl::Status PartitionTree::AddChecksOfLastLeaf() {
  std::vector<ExpressionPtr>& terms = checks_.emplace_back();
  // The snapshot of a transaction that has changed the schema may be older than a check.
  if (catalog_->is_draft()) return absl::OkStatus();
  const Leaf& leaf = leaves_.back();
  // A routine may have been replaced since the rows were checked.
  const auto is_routine = [this](const Dependency& use) {
    return catalog_->FindRoutine(use.object) != nullptr;
  };
  for (const Check& check : leaf.table->checks) {
    if (!check.validated || PassesOnCheck(*leaves_.front().table, check.name) ||
        std::ranges::any_of(check.condition.uses, is_routine))
      continue;
    ASSIGN_OR_RETURN(const ExpressionPtr condition,
                     BindTableExpression(*catalog_, check.condition, leaf.table, kBooleanType));
    for (const ExpressionPtr& term : TermsOf(NormalForm(condition))) {
      bool fits = true;
      ExpressionPtr on_union = Rewrite(term, [&](const ExpressionPtr& part) -> ExpressionPtr {
        const ColumnRef* const read = As<ColumnRef>(part);
        if (read == nullptr) return nullptr;
        const size_t position = std::ranges::find(leaf.columns, read->slot) - leaf.columns.begin();
        fits &= position < leaf.columns.size();
        return MakeColumnRef(part->type, position, read->name);
      });
      if (fits) terms.push_back(std::move(on_union));
    }
  }
  return absl::OkStatus();
}

absl::StatusOr<PartitionTree::Descent> PartitionTree::Descend(const Row& row) const {
  if (table().is_union())
    return Descent{.leaf = row[table_oid_column_].is_null() ? 0 : SourceOf(row)};
  Descent descent{.last = &nodes_.front()};
  do {
    ASSIGN_OR_RETURN(descent.key, descent.last->level.KeyOf(row));
  } while (StepDown(&descent));
  return descent;
}

bool PartitionTree::StepDown(Descent* descent) const {
  const std::optional<size_t> found = descent->last->level.map.Find(descent->key);
  if (!found) return false;
  const Branch& branch = descent->last->branches[*found];
  if (branch.node) {
    descent->last = &nodes_[*branch.node];
  } else {
    descent->leaf = branch.first_leaf;
  }
  return branch.node.has_value();
}

bool PartitionTree::KeysWait() const {
  return std::ranges::any_of(nodes_, [](const Node& node) { return AnyWaits(node.level.keys); });
}

absl::StatusOr<std::optional<size_t>> PartitionTree::Find(const Row& row) const {
  ASSIGN_OR_RETURN(const Descent descent, Descend(row));
  return descent.leaf;
}

absl::StatusOr<size_t> PartitionTree::Route(const Row& row, const SessionFacts& session) const {
  ASSIGN_OR_RETURN(const Descent descent, Descend(row));
  return RequireLeaf(descent, session);
}

runtime::Task<absl::StatusOr<size_t>> PartitionTree::AwaitRoute(const Row* row,
                                                                const SessionFacts* session) const {
  if (table().is_union()) co_return Guarded([&] { return Route(*row, *session); });
  Descent descent{.last = &nodes_.front()};
  do {
    CO_ASSIGN_OR_RETURN(descent.key, co_await descent.last->level.AwaitKey(row, session));
  } while (StepDown(&descent));
  co_return Guarded([&] { return RequireLeaf(descent, *session); });
}

absl::StatusOr<size_t> PartitionTree::RequireLeaf(const Descent& descent,
                                                  const SessionFacts& session) {
  if (descent.leaf) return *descent.leaf;
  const PartitionLevel& level = descent.last->level;
  std::vector<std::string> names;
  std::vector<std::string> values;
  for (const size_t column : PartitionKeyColumns(*level.table)) {
    const Datum& value = descent.key[names.size()];
    const Type& type = level.table->columns[column].type;
    names.push_back(IndexColumnLabel(session.catalog(), *level.table, column));
    values.push_back(value.is_null() ? "null" : ToText(type, value, session.format()));
  }
  return SqlError({.sqlstate = sqlstate::kCheckViolation,
                   .message = absl::StrCat("no partition of relation \"", level.table->name,
                                           "\" found for row"),
                   .detail = level.map.partitions().empty()
                                 ? ""
                                 : absl::StrCat("Partition key of the failing row contains (",
                                                absl::StrJoin(names, ", "), ") = (",
                                                absl::StrJoin(values, ", "), ")."),
                   .table = level.table->name,
                   .schema = level.table->schema});
}

size_t PartitionTree::SourceOf(const Row& row) const {
  const auto found = leaf_by_oid_.find(row[table_oid_column_].integer());
  if (found != leaf_by_oid_.end()) return found->second;
  BrokenInvariant("a row of a partitioned table comes from none of its partitions");
  return 0;
}

ExpressionPtr PartitionTree::OnLeaf(const ExpressionPtr& expression, size_t leaf,
                                    size_t rows) const {
  if (expression == nullptr) return nullptr;
  const Leaf& target = leaves_[leaf];
  const size_t width = target.columns.size();
  return Rewrite(expression, [&](const ExpressionPtr& part) -> ExpressionPtr {
    const ColumnRef* const read = As<ColumnRef>(part);
    if (read == nullptr) return nullptr;
    const size_t row = std::min(read->slot / width, rows);
    const size_t column = read->slot - row * width;
    const size_t position = row < rows ? target.columns[column] : column;
    if (position != Leaf::kAbsent)
      return MakeColumnRef(part->type, row * target.table->columns.size() + position, read->name);
    return MakeConstant(
        part->type, column == table_oid_column_ ? Datum(int64_t{OidOf(*target.table)}) : Datum());
  });
}

const Index* PartitionTree::IndexOf(const Index& index, size_t leaf) const {
  const Table& stored = *leaves_[leaf].table;
  if (table().is_union() || index.name.empty()) return FindIndexLike(table(), index, stored);
  for (const Index& candidate : stored.indexes) {
    const Table* owner = &stored;
    const Index* attached = &candidate;
    while (attached != nullptr && owner->id != table().id) {
      owner = catalog_->ParentOf(*owner);
      attached = owner->FindIndex(attached->parent);
    }
    if (attached != nullptr && attached->id == index.id) return &candidate;
  }
  return nullptr;
}

// --- PartitionConstraint ---

absl::StatusOr<PartitionConstraint> PartitionConstraint::Make(const Catalog& catalog,
                                                              const Table& partition) {
  PartitionConstraint constraint;
  for (const Table* table = &partition; table->partition; table = catalog.ParentOf(*table)) {
    const Table& parent = *catalog.ParentOf(*table);
    // Only the bound of a default partition depends on its siblings.
    std::vector<const Table*> bounded = {table};
    if (table->partition->is_default) bounded = catalog.PartitionsOf(parent);
    ASSIGN_OR_RETURN(PartitionLevel level,
                     BindLevel(catalog, parent, std::move(bounded), partition));
    constraint.tests_.push_back({std::move(level), table->id});
  }
  // As in routing, a key is computed only for a row that the levels above have accepted.
  std::ranges::reverse(constraint.tests_);
  return constraint;
}

bool PartitionConstraint::Test::Accepts(const Row& key) const {
  const std::optional<size_t> found = level.map.Find(key);
  return found && level.map.partitions()[*found]->id == expected;
}

absl::StatusOr<bool> PartitionConstraint::Holds(const Row& row) const {
  for (const Test& test : tests_) {
    ASSIGN_OR_RETURN(const Row key, test.level.KeyOf(row));
    if (!test.Accepts(key)) return false;
  }
  return true;
}

runtime::Task<absl::StatusOr<bool>> PartitionConstraint::AwaitHolds(
    const Row* row, const SessionFacts* session) const {
  for (const Test& test : tests_) {  // The constraint is immutable.
    CO_ASSIGN_OR_RETURN(const Row key, co_await test.level.AwaitKey(row, session));
    if (!test.Accepts(key)) co_return false;
  }
  co_return true;
}

bool PartitionConstraint::KeysWait() const {
  return std::ranges::any_of(tests_, [](const Test& test) { return AnyWaits(test.level.keys); });
}

}  // namespace sql
