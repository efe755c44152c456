#include "sql/engine/plan/bind/table_expression.h"

#include <algorithm>
#include <map>
#include <memory>
#include <set>
#include <tuple>
#include <utility>

#include "absl/strings/str_cat.h"
#include "runtime/base/status_macros.h"
#include "runtime/tasks/interrupt.h"
#include "sql/engine/catalog/layout/inheritance.h"
#include "sql/engine/expression/evaluate.h"
#include "sql/engine/expression/functions/objects/object_lookup.h"
#include "sql/engine/expression/resolver/collations.h"
#include "sql/engine/plan/conditions/partition_tree.h"
#include "sql/engine/plan/definitions/definition_binder.h"
#include "sql/engine/plan/definitions/key_libraries.h"
#include "sql/engine/types/error.h"
#include "sql/engine/types/internal_error.h"
#include "sql/engine/types/standard_domains.h"
#include "sql/engine/types/type_definition.h"

namespace sql {

namespace {

struct BoundTable {
  std::vector<ExpressionPtr> defaults = {};  // An entry is null until its first use.
  std::optional<TableRules> rules = {};
  std::unique_ptr<const PartitionTree> partitions = {};
  std::optional<std::unique_ptr<const Table>> united = {};  // It holds null without descendants.
};
struct BoundTables final : Catalog::Kept {
  std::map<std::pair<TableId, bool>, BoundTable> tables;  // By id and is_union().
  std::optional<std::vector<Namesake>> namesakes;
};

BoundTables& BoundTablesOf(const Catalog& catalog) {
  if (catalog.kept() == nullptr) catalog.kept() = std::make_unique<BoundTables>();
  return static_cast<BoundTables&>(*catalog.kept());
}

BoundTable& BoundOf(const Catalog& catalog, const Table& table) {
  return BoundTablesOf(catalog).tables[{table.id, table.is_union()}];
}

absl::StatusOr<ComputedColumn> BindGenerated(const Catalog& catalog, const Table& table,
                                             size_t position) {
  const Column& column = table.columns[position];
  ASSIGN_OR_RETURN(ExpressionPtr value,
                   BindTableExpression(catalog, column.generation, &table, column.type));
  return ComputedColumn{position, std::move(value)};
}

// Whether the order of the referential actions that follow the event can show. It does if one fires
// a trigger. It also decides whether a deferred SET DEFAULT fails at once or at the commit.
bool ActionsNeedOrder(const Catalog& catalog, const Table& table, Trigger::Event event,
                      std::set<std::pair<TableId, Trigger::Event>>* seen) {
  using Action = ForeignKey::Action;
  for (const auto& [child, key] : catalog.ReferencesToRowsOf(table)) {
    const Action action = event == Trigger::kDelete ? key->on_delete : key->on_update;
    const Trigger::Event next = action == Action::kCascade ? event : Trigger::kUpdate;
    if (action == Action::kSetDefault && key->deferral != Deferral::kNotDeferrable) return true;
    if (action <= Action::kRestrict || !seen->emplace(child->id, next).second) continue;
    const auto fires = [next](const Trigger& each) { return each.Has(next); };
    for (const Table* changed : catalog.TreeOf(*child)) {
      if (std::ranges::any_of(changed->triggers, fires) ||
          ActionsNeedOrder(changed == child ? catalog : catalog.unrecorded(), *changed, next, seen))
        return true;
    }
  }
  return false;
}

absl::Status BindTriggers(const Catalog& catalog, const Table& table, TableRules* rules) {
  for (const Trigger& trigger : table.triggers) {
    if (trigger.enabled == Trigger::Enabled::kNever) continue;
    BoundTrigger& bound = rules->triggers.emplace_back(BoundTrigger{&trigger});
    if (!trigger.condition.empty()) {
      ASSIGN_OR_RETURN(bound.condition, BindTriggerCondition(catalog, table, trigger));
    }
    if (trigger.for_each_row && trigger.timing == Trigger::Timing::kAfter)
      rules->ordered_events |= trigger.events;
  }
  if (!rules->triggers.empty()) rules->row_type = TypeDefinedBy(table);
  for (const Trigger::Event event : {Trigger::kUpdate, Trigger::kDelete}) {
    std::set<std::pair<TableId, Trigger::Event>> seen;
    if (ActionsNeedOrder(catalog, table, event, &seen)) rules->ordered_events |= event;
  }
  return absl::OkStatus();
}

absl::Status BindPartitionRules(const Catalog& catalog, TableRules* rules) {
  const Table& table = *rules->table;
  if (table.partition) {
    ASSIGN_OR_RETURN(PartitionConstraint bound, PartitionConstraint::Make(catalog, table));
    rules->bound = std::make_shared<const PartitionConstraint>(std::move(bound));
  }
  if (!table.partitioning) return absl::OkStatus();
  ASSIGN_OR_RETURN(rules->partitions, PartitionTreeOf(catalog, table));
  rules->partition_checks_wait = rules->partitions->KeysWait();
  for (const Table* partition : rules->partitions->with_own_rules()) {
    ASSIGN_OR_RETURN(const TableRules* const own, RulesOf(catalog.unrecorded(), *partition));
    rules->partition_checks_wait |= AnyWaits(own->checks);
    for (const ComputedColumn& generated : own->generated)
      rules->partition_checks_wait |= Waits(*generated.value);
    if (!table.is_union()) continue;
    // These decide whether an update goes row by row.
    rules->ordered_events |= own->ordered_events;
    rules->children.insert(rules->children.end(), own->children.begin(), own->children.end());
  }
  return absl::OkStatus();
}

absl::StatusOr<TableRules> BindRules(const Catalog& catalog, const Table& table) {
  TableRules rules{.table = &table};
  for (const Check& check : table.checks) {
    ASSIGN_OR_RETURN(rules.checks.emplace_back(),
                     BindTableExpression(catalog, check.condition, &table, kBooleanType));
  }
  for (size_t i = 0; i < table.columns.size(); ++i) {
    if (!table.columns[i].generated() || table.columns[i].is_index_expression()) continue;
    ASSIGN_OR_RETURN(rules.generated.emplace_back(), BindGenerated(catalog, table, i));
  }
  for (const Index& index : table.indexes) {
    ASSIGN_OR_RETURN(rules.indexes.emplace_back(), BindIndexRules(catalog, table, index));
    rules.codecs.emplace_back(catalog, table, index);
    rules.writable.Update(CheckKeysAreCurrent(table, index));
  }
  RETURN_IF_ERROR(BindPartitionRules(catalog, &rules));
  for (const ForeignKey& key : table.foreign_keys) {
    if (!key.referencing_side_enabled) continue;
    ASSIGN_OR_RETURN(rules.parents.emplace_back(), BindReference(catalog, table, key));
    rules.writable.Update(CheckParentKeysAreCurrent(rules.parents.back()));
  }
  for (const Catalog::Reference& from : catalog.ReferencesToRowsOf(table)) {
    if (!from.key->referenced_side_enabled || table.is_union()) continue;
    ASSIGN_OR_RETURN(rules.children.emplace_back(),
                     BindReference(catalog, *from.table, *from.key, &table));
  }
  RETURN_IF_ERROR(BindTriggers(catalog, table, &rules));
  std::ranges::sort(rules.children, {}, [](const BoundReference& reference) {
    return std::tuple(reference.definition->rank, reference.child->id,
                      reference.definition - reference.child->foreign_keys.data());
  });
  return rules;
}

// Converts a value to `type`, or to null if no value of that type is equal to it. For example, no
// date is equal to a timestamp at noon.
absl::StatusOr<ExpressionPtr> EqualValueOfType(Binding* binding, const ExpressionPtr& value,
                                               const Type& type) {
  Resolver& resolver = binding->resolver();
  ASSIGN_OR_RETURN(ExpressionPtr converted,
                   resolver.Cast(value, type, CastContext::kAssignment, -1));
  if (Resolver::CanCast(value->type, type, CastContext::kImplicit)) return converted;
  ASSIGN_OR_RETURN(ExpressionPtr equal, resolver.MakeOperator("=", {value, converted}, -1));
  return resolver.MakeCase({{std::move(equal), std::move(converted)}}, nullptr, -1);
}

absl::StatusOr<ExpressionPtr> BindConflict(const Catalog& catalog, const Table& table,
                                           const Index& index) {
  Binding binding(catalog, {});
  std::vector<ExpressionPtr> terms;
  for (const IndexColumn& key : index.columns) {
    const Type& type = table.columns[key.column].type;
    const size_t slot = terms.size();
    ASSIGN_OR_RETURN(
        terms.emplace_back(),
        binding.resolver().MakeOperator(
            key.exclusion_operator,
            {MakeColumnRef(type, slot, {}), MakeColumnRef(type, index.columns.size() + slot, {})},
            -1));
  }
  return MakeAnd(std::move(terms));
}

}  // namespace

absl::StatusOr<ExpressionPtr> DefaultOf(const Catalog& catalog, const Table& table, size_t column) {
  const Column& defined = table.columns[column];
  if (defined.generated() || (defined.default_value.empty() && !IsDomain(defined.type)))
    return MakeConstant(defined.type, Datum());
  std::vector<ExpressionPtr>& defaults = BoundOf(catalog, table).defaults;
  defaults.resize(table.columns.size());
  if (defaults[column] == nullptr) {
    ASSIGN_OR_RETURN(defaults[column], BindTableExpression(catalog, DefaultFor(catalog, defined),
                                                           nullptr, defined.type));
  }
  return defaults[column];
}

absl::StatusOr<const TableRules*> RulesOf(const Catalog& catalog, const Table& table) {
  std::optional<TableRules>& kept = BoundOf(catalog, table).rules;
  if (kept.has_value()) return &*kept;
  ASSIGN_OR_RETURN(TableRules rules, BindRules(catalog, table));
  // Another session may have bound them during an interrupt check, and may be using them.
  if (!kept.has_value()) kept = std::move(rules);
  return &*kept;
}

absl::StatusOr<const PartitionTree*> PartitionTreeOf(const Catalog& catalog, const Table& table) {
  std::unique_ptr<const PartitionTree>& kept = BoundOf(catalog, table).partitions;
  if (kept != nullptr) return kept.get();
  ASSIGN_OR_RETURN(PartitionTree tree, PartitionTree::Make(catalog, table));
  if (kept == nullptr) kept = std::make_unique<const PartitionTree>(std::move(tree));
  return kept.get();
}

const std::vector<Namesake>& NamesakesOf(const Catalog& catalog) {
  const runtime::OnLoop on_loop;
  std::optional<std::vector<Namesake>>& kept = BoundTablesOf(catalog).namesakes;
  if (!kept) kept = FindNamesakes(catalog.unrecorded());
  return *kept;
}

const Table& UnionOf(const Catalog& catalog, const Table& table) {
  std::optional<std::unique_ptr<const Table>>& kept = BoundOf(catalog, table).united;
  if (!kept.has_value()) {
    const std::vector<const Table*> below = DescendantsOf(catalog, table);
    kept = below.empty() ? nullptr : std::make_unique<const Table>(MakeUnion(table, below));
  }
  return *kept != nullptr ? **kept : table;
}

absl::Status CheckParentKeysAreCurrent(const BoundReference& reference) {
  const Index& index = *reference.parent_index;
  if (!HasLibraryKeys(*reference.parent, index)) return absl::OkStatus();
  const PartitionTree* const tree = reference.parent_partitions;
  for (size_t leaf = 0; tree != nullptr && leaf < tree->leaves().size(); ++leaf) {
    if (const Index* const attached = tree->IndexOf(index, leaf))
      RETURN_IF_ERROR(CheckKeysAreCurrent(*tree->leaves()[leaf].table, *attached));
  }
  return CheckKeysAreCurrent(*reference.parent, index);
}

absl::StatusOr<IndexRules> BindIndexRules(const Catalog& catalog, const Table& table,
                                          const Index& index) {
  const BindingStoredKeys stored_keys;
  IndexRules rules;
  if (index.partial()) {
    ASSIGN_OR_RETURN(rules.predicate,
                     BindTableExpression(catalog, index.predicate, &table, kBooleanType));
    AddAttributes(*rules.predicate, &rules.inputs);
  }
  for (const IndexColumn& key : index.columns) {
    if (!table.columns[key.column].is_index_expression()) continue;
    ASSIGN_OR_RETURN(rules.expressions.emplace_back(), BindGenerated(catalog, table, key.column));
    AddAttributes(*rules.expressions.back().value, &rules.inputs);
  }
  if (index.excludes()) {
    ASSIGN_OR_RETURN(rules.conflict, BindConflict(catalog, table, index));
  }
  return rules;
}

absl::StatusOr<BoundReference> BindReference(const Catalog& catalog, const Table& child,
                                             const ForeignKey& key, const Table* parent) {
  const Table* const named = catalog.FindTable(key.referenced_table);
  if (named == nullptr) return InternalError("a foreign key references no table");
  if (parent == nullptr) parent = named;
  std::vector<ColumnId> referenced;
  for (const size_t column : named->PositionsOf(key.referenced_columns))
    referenced.push_back(parent->columns[*parent->FindColumn(named->columns[column].name)].id);
  const Index* const index = parent->FindUniqueKey(referenced);
  if (index == nullptr) return InternalError("a foreign key references no unique index");
  BoundReference reference{.definition = &key,
                           .child = &child,
                           .parent = parent,
                           .parent_index = index,
                           .child_columns = child.PositionsOf(key.columns),
                           .parent_columns = parent->PositionsOf(referenced),
                           .catalog = &catalog.unrecorded()};
  if (parent->partitioning) {
    ASSIGN_OR_RETURN(reference.parent_partitions, PartitionTreeOf(catalog, *parent));
  } else {
    reference.parent_codec = std::make_shared<const IndexCodec>(catalog, *parent, *index);
  }
  Binding binding(catalog, {});
  binding.AddTable(child);
  for (size_t i = 0; i < key.columns.size(); ++i) {
    Type type = PlainTypeOf(parent->columns[reference.parent_columns[i]].type);
    // All integers have the same key encoding. A value that is too wide simply has no parent.
    if (IsInteger(type.id)) type.id = TypeId::kBigint;
    const TypeId own = child.columns[reference.child_columns[i]].type.id;
    if (type.id == TypeId::kReal && own == TypeId::kDouble) type.id = own;  // Likewise.
    ASSIGN_OR_RETURN(reference.child_key.emplace_back(),
                     EqualValueOfType(&binding, binding.Ref(reference.child_columns[i]), type));
  }
  return reference;
}

absl::StatusOr<ExpressionPtr> BindDomainCheck(const Catalog& catalog, uint32_t domain,
                                              const std::string& check,
                                              const ExpressionPtr& value) {
  if (const Table* const object = catalog.FindTable(TableId(domain))) {
    const auto found = std::ranges::find(object->checks, check, &Check::name);
    if (found != object->checks.end()) return BindDomainCondition(catalog, found->condition, value);
  }
  ParameterTypes none;
  if (domain == kCardinalNumberOid)
    return Resolver(&none).MakeOperator(
        ">=", {value, MakeConstant(kIntegerType, Datum(int64_t{0}))}, -1);
  if (domain == kYesOrNoOid) {
    return Resolver(&none).MakeIn(
        value, {MakeConstant(kTextType, Datum("YES")), MakeConstant(kTextType, Datum("NO"))}, -1);
  }
  // The type of a prepared statement's parameter may still list a check that was dropped.
  return MakeConstant(kBooleanType, Datum(true));
}

absl::StatusOr<ExpressionPtr> CastForColumn(Binding* binding, const Column& column,
                                            ExpressionPtr value, int position) {
  if (value->type.id != TypeId::kUnknown &&
      !binding->resolver().Converts(value->type, column.type, CastContext::kAssignment)) {
    return SqlError(
        {.sqlstate = sqlstate::kDatatypeMismatch,
         .message = absl::StrCat("column \"", column.name, "\" is of type ", TypeName(column.type),
                                 " but expression is of type ", TypeName(value->type)),
         .hint = "You will need to rewrite or cast the expression.",
         .position = position});
  }
  ASSIGN_OR_RETURN(
      ExpressionPtr cast,
      binding->resolver().Cast(std::move(value), column.type, CastContext::kAssignment, position));
  return Fold(cast);
}

absl::StatusOr<size_t> FindColumn(const Table& table, const std::string& name, int position) {
  const std::optional<size_t> column = table.FindColumn(name);
  if (column.has_value() && !table.columns[*column].hidden) return *column;
  return SqlError(
      sqlstate::kUndefinedColumn,
      absl::StrCat("column \"", name, "\" of relation \"", table.name, "\" does not exist"),
      position);
}

}  // namespace sql
