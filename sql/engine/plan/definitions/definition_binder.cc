#include "sql/engine/plan/definitions/definition_binder.h"

#include <algorithm>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "runtime/base/status_macros.h"
#include "runtime/tasks/interrupt.h"
#include "sql/engine/expression/functions/objects/stored_tree.h"
#include "sql/engine/plan/bind/change_target.h"
#include "sql/engine/plan/bind/resolution.h"
#include "sql/engine/plan/optimize/physical_planner.h"
#include "sql/engine/types/error.h"
#include "sql/engine/types/internal_error.h"
#include "sql/engine/types/type_definition.h"

namespace sql {
namespace {

absl::StatusOr<Query> BindWholeQuery(Binding* binding, const syntax::Select& select) {
  return Guarded([&]() -> absl::StatusOr<Query> {
    ASSIGN_OR_RETURN(Query query, BindQuery(binding, select, nullptr, nullptr));
    RETURN_IF_ERROR(ResolveUnknown(binding, &query.columns));
    return query;
  });
}

absl::StatusOr<ExpressionPtr> BindOnColumns(Binding* binding, const syntax::Expression& written,
                                            const Table* table, const Type& type) {
  Scope scope;
  Clause clause{.name = "DEFAULT expressions", .subqueries = false};
  if (table != nullptr) {
    clause.name = "check constraints";
    RETURN_IF_ERROR(
        AddTableTo(&scope, {.name = {table->name}}, *table, binding->AddTable(*table), -1));
    scope.SetRange(syntax::kOwnRange);
  }
  Found found;
  ExpressionBinder binder(binding, &scope, clause, &found);
  absl::StatusOr<ExpressionPtr> bound = Guarded([&] { return binder.Bind(written); });
  if (table == nullptr && HasState(bound.status(), sqlstate::kUndefinedColumn)) {
    return SqlError(sqlstate::kFeatureNotSupported,
                    "cannot use column reference in DEFAULT expression", written.position);
  }
  RETURN_IF_ERROR(bound.status());
  if (!binding->parameters().types.empty())
    return SqlError(sqlstate::kUndefinedParameter, "there is no parameter $1", written.position);
  if (type == kUnknownType && (*bound)->type != kUnknownType) return bound;
  const UserCasts::Only casts(&binding->user_casts(), written.stored_uses.get());
  return binding->resolver().Cast(*bound, type == kUnknownType ? kTextType : type,
                                  CastContext::kAssignment, written.position);
}

absl::StatusOr<ExpressionPtr> BindOnOldAndNew(Binding* binding, const syntax::Expression& written,
                                              const Table& table) {
  // A scope points into the names.
  static const auto* const kNames = new std::vector<syntax::TableName>{
      {.name = {}, .alias = "old"}, {.name = {}, .alias = "new"}};
  Scope scope;
  for (const uint32_t range : {Trigger::kOldRange, Trigger::kNewRange}) {
    RETURN_IF_ERROR(AddTableTo(&scope, (*kNames)[range - 1], table, binding->AddTable(table), -1));
    scope.SetRange(range);
  }
  Found found;
  const Clause clause{
      .name = "trigger WHEN conditions", .condition_name = "WHEN", .subqueries = false};
  return Guarded(
      [&] { return ExpressionBinder(binding, &scope, clause, &found).BindCondition(written); });
}

struct ColumnKeyCollector final : syntax::TreeVisitor {
  void Visit(syntax::ExpressionPtr* expression) override {
    if (const auto* const key = std::get_if<syntax::ColumnKey>(&(*expression)->node))
      keys.push_back(*key);
  }
  std::vector<syntax::ColumnKey> keys;
};

absl::Status CheckPolicy(Binding* binding, const syntax::Expression& written, const Table& table) {
  Scope scope;
  RETURN_IF_ERROR(AddTableTo(&scope, {.name = {table.name}}, table, binding->AddTable(table), -1));
  scope.SetRange(syntax::kOwnRange);
  Found found{.reach = Found::Reach::kSometimes};
  ExpressionBinder binder(binding, &scope, kPolicyClause, &found);
  return Guarded([&] { return binder.BindCondition(written); }).status();
}

struct WholeRowFinder final : syntax::TreeVisitor {
  void Visit(syntax::ExpressionPtr* expression) override {
    const auto* const key = std::get_if<syntax::ColumnKey>(&(*expression)->node);
    found |= key != nullptr && key->column == syntax::ColumnKey::kWholeRow;
  }
  bool found = false;
};

// Collects the IN lists of an expression, and the types of the columns that it reads.
struct ListCollector final : syntax::TreeVisitor {
  explicit ListCollector(const Table* of_names) : table(of_names) {}
  void Visit(syntax::ExpressionPtr* expression) override {
    syntax::Expression::Node& node = (*expression)->node;
    if (auto* const list = std::get_if<syntax::InList>(&node)) lists.push_back(&list->operators);
    if (std::holds_alternative<syntax::ColumnKey>(node)) columns.push_back((*expression)->type);
    const auto* const name = std::get_if<syntax::ColumnName>(&node);
    if (name == nullptr || table == nullptr) return;
    if (const std::optional<size_t> place = table->FindColumn(name->name.back()))
      columns.push_back(table->columns[*place].type);
  }
  const Table* table;
  std::vector<syntax::OperatorIds*> lists;
  std::vector<Type> columns;
};

// Earlier releases have stored IN lists whose common type a new list would not get. A copy on
// columns of the same types keeps that meaning, so that a partition's index fits its parent's.
void KeepTypesOfLists(syntax::Tree* copy, syntax::Tree* original, const Table* table) {
  ListCollector now(table);
  ListCollector before(nullptr);
  syntax::Walk(copy, &now);
  syntax::Walk(original, &before);
  const auto same_kind = [](const Type& a, const Type& b) { return SameKind(a, b); };
  if (now.lists.size() != before.lists.size() ||
      !std::ranges::equal(now.columns, before.columns, same_kind)) {
    return;
  }
  for (size_t i = 0; i < now.lists.size(); ++i) now.lists[i]->fixed = before.lists[i]->ids.empty();
}

absl::StatusOr<CatalogObject> FindRecordedRelation(const Catalog& catalog,
                                                   const syntax::Name& name) {
  const std::string schema = name.size() > 1 ? name[name.size() - 2] : "";
  if (const Table* const table = catalog.FindTable(schema, name.back()))
    return CatalogObject{table};
  if (const Table* const owner = catalog.FindIndexOwner(schema, name.back()))
    return CatalogObject{owner, owner->FindIndex(name.back())};
  return SqlError(sqlstate::kUndefinedTable,
                  absl::StrCat("relation \"", name.back(), "\" does not exist"));
}

// Returns the source for a first try with the former types, if there is to be one. `table` may be
// getting a column of a new type, which its expressions must read as such.
std::optional<DefinitionSource> WithFormerTypes(DefinitionSource source, const Table* table) {
  const auto is_new = [](const Type& type) { return FormerTypeOf(type).has_value(); };
  if (source.former_types != DefinitionSource::FormerTypes::kIfPossible ||
      std::ranges::any_of(source.parameters, is_new) ||
      (table != nullptr && std::ranges::any_of(table->columns, is_new, &Column::type)))
    return std::nullopt;
  source.former_types = DefinitionSource::FormerTypes::kOnly;
  return source;
}

}  // namespace

absl::StatusOr<ResolvedQuery> ResolveQuery(const DefinitionSource& source, const std::string& text,
                                           const syntax::VariableFinder& finder) {
  if (const std::optional<DefinitionSource> former = WithFormerTypes(source, nullptr)) {
    if (auto query = ResolveQuery(*former, text, finder); query.ok()) return query;
  }
  ASSIGN_OR_RETURN(syntax::Tree tree, ParseQuery(text, finder));
  return ResolveQuery(source, &tree);
}

absl::StatusOr<ResolvedQuery> ResolveQuery(const DefinitionSource& source, syntax::Tree* tree) {
  if (std::ranges::any_of(tree->query->with, [](const auto& with) { return !with.select; }))
    return NotSupported("a data-modifying statement in a view or in CREATE TABLE AS");
  Resolution resolution(tree, source);
  Binding binding(*source.catalog, source.parameters);
  if (source.session == nullptr) binding.ReadsOldText();
  binding.set_resolution(&resolution);
  ASSIGN_OR_RETURN(const Query query, BindWholeQuery(&binding, *tree->query));
  binding.set_resolution(nullptr);
  std::vector<OutputColumn> columns = PhysicalPlanner(&binding).OutputOf(query.columns);
  ASSIGN_OR_RETURN(Definition definition, resolution.Apply(source, nullptr, &binding));
  return ResolvedQuery{std::move(definition), std::move(columns)};
}

absl::StatusOr<std::string> CheckQuery(const Catalog& catalog, const Definition& query) {
  ASSIGN_OR_RETURN(const syntax::Tree tree, OpenQuery(catalog, query));
  Binding binding(catalog, {});
  RETURN_IF_ERROR(BindWholeQuery(&binding, *tree.query).status());
  return WhyNotUpdatable(&binding, *tree.query);
}

absl::StatusOr<Definition> ResolveExpression(const DefinitionSource& source,
                                             const std::string& text, const Table* table,
                                             const Type& type) {
  if (const std::optional<DefinitionSource> former = WithFormerTypes(source, table)) {
    if (auto made = ResolveExpression(*former, text, table, type); made.ok()) return made;
  }
  ASSIGN_OR_RETURN(syntax::Tree tree, OpenExpression(*source.catalog, {.text = text}));
  if (source.original != nullptr) {
    ASSIGN_OR_RETURN(syntax::Tree original, OpenTree(*source.catalog, *source.original));
    syntax::MarkAsCopy(&tree, &original);
    KeepTypesOfLists(&tree, &original, table);
  }
  Resolution resolution(&tree, source);
  Binding binding(*source.catalog, {});
  binding.set_resolution(&resolution);
  RETURN_IF_ERROR(BindOnColumns(&binding, *tree.expression, table, type).status());
  binding.set_resolution(nullptr);
  ASSIGN_OR_RETURN(Definition definition, resolution.Apply(source, table, &binding));
  WholeRowFinder whole_row;
  syntax::Walk(&tree, &whole_row);
  if (whole_row.found) return NotSupported("a whole-row reference in the definition of a table");
  return definition;
}

absl::StatusOr<Definition> ResolvePolicy(const DefinitionSource& source, const std::string& text,
                                         const Table& table) {
  if (const std::optional<DefinitionSource> former = WithFormerTypes(source, &table)) {
    if (auto made = ResolvePolicy(*former, text, table); made.ok()) return made;
  }
  ASSIGN_OR_RETURN(syntax::Tree tree, OpenExpression(*source.catalog, {.text = text}));
  Resolution resolution(&tree, source);
  Binding binding(*source.catalog, {});
  binding.set_resolution(&resolution);
  RETURN_IF_ERROR(CheckPolicy(&binding, *tree.expression, table));
  binding.set_resolution(nullptr);
  return resolution.Apply(source, &table, &binding);
}

absl::StatusOr<ExpressionPtr> BindTableExpression(const Catalog& catalog,
                                                  const Definition& definition, const Table* table,
                                                  const Type& type) {
  syntax::Tree tree;
  if (definition.empty()) {
    tree.expression = std::make_unique<syntax::Expression>(syntax::Literal(), -1);
  } else {
    ASSIGN_OR_RETURN(tree, OpenExpression(catalog, definition));
  }
  Binding binding(catalog, {});
  ASSIGN_OR_RETURN(const ExpressionPtr bound,
                   BindOnColumns(&binding, *tree.expression, table, type));
  return Fold(bound);
}

absl::StatusOr<ExpressionPtr> BindDomainCondition(const Catalog& catalog,
                                                  const Definition& condition,
                                                  const ExpressionPtr& value) {
  ASSIGN_OR_RETURN(const syntax::Tree tree, OpenExpression(catalog, condition));
  Binding binding(catalog, {});
  const Attribute attribute = binding.Add("value", value->type);
  binding.Define(attribute, value);
  Scope scope;
  scope.AddTable({.name = {}});
  scope.AddColumn("value", attribute);
  scope.SetRange(syntax::kOwnRange);
  Found found;
  return ExpressionBinder(&binding, &scope, {.name = "CHECK", .subqueries = false}, &found)
      .BindCondition(*tree.expression);
}

absl::StatusOr<ResolvedCondition> ResolveTriggerCondition(const DefinitionSource& source,
                                                          const std::string& text,
                                                          const Table& table) {
  ASSIGN_OR_RETURN(syntax::Tree tree, OpenExpression(*source.catalog, {.text = text}));
  Resolution resolution(&tree);
  Binding binding(*source.catalog, {});
  binding.set_resolution(&resolution);
  RETURN_IF_ERROR(BindOnOldAndNew(&binding, *tree.expression, table).status());
  binding.set_resolution(nullptr);
  ASSIGN_OR_RETURN(Definition definition, resolution.Apply(source, nullptr, &binding));
  ColumnKeyCollector read;
  syntax::Walk(&tree, &read);
  for (const syntax::ColumnKey& key : read.keys) {
    if (key.column != syntax::ColumnKey::kWholeRow)
      definition.uses.push_back({table.id, {ColumnId(key.column)}});
  }
  return ResolvedCondition{StoreTree(*source.catalog, &tree, nullptr, definition.uses),
                           std::move(read.keys)};
}

absl::StatusOr<ExpressionPtr> BindTriggerCondition(const Catalog& catalog, const Table& table,
                                                   const Trigger& trigger) {
  ASSIGN_OR_RETURN(const syntax::Tree tree, OpenExpression(catalog, trigger.condition));
  Binding binding(catalog, {});
  ASSIGN_OR_RETURN(const ExpressionPtr bound, BindOnOldAndNew(&binding, *tree.expression, table));
  return Fold(bound);
}

const Definition& DefaultFor(const Catalog& catalog, const Column& column) {
  if (!column.default_value.empty() || !IsDomain(column.type)) return column.default_value;
  const Table* const domain = catalog.FindTable(TableId(column.type.definition->oid));
  return domain == nullptr ? column.default_value : DefaultFor(catalog, domain->columns.front());
}

ExpressionPlace PlaceOf(const Table& table, DefinitionKind kind, const std::string& name) {
  if (kind == DefinitionKind::kTrigger)
    return {.table = &table, .type = kBooleanType, .old_and_new = true};
  if (kind != DefinitionKind::kDefault && kind != DefinitionKind::kGeneration)
    return {.table = &table, .type = kBooleanType, .policy = kind == DefinitionKind::kPolicy};
  return {kind == DefinitionKind::kDefault ? nullptr : &table,
          std::ranges::find(table.columns, name, &Column::name)->type};
}

absl::StatusOr<Definition> ResolveRecordedText(const Catalog& catalog, const Table& table,
                                               DefinitionKind kind, const std::string& name,
                                               const std::string& text) {
  // Recorded texts name their relations and types in full, and have the month first in a date.
  const Catalog plain(catalog, {.database = table.database});
  const DefinitionSource source{
      .catalog = &plain, .find_relation = std::bind_front(FindRecordedRelation, std::cref(plain))};
  if (kind != DefinitionKind::kQuery) {
    const ExpressionPlace place = PlaceOf(table, kind, name);
    return ResolveExpression(source, text, place.table, place.type);
  }
  ASSIGN_OR_RETURN(ResolvedQuery query, ResolveQuery(source, text));
  return std::move(query.definition);
}

absl::Status BindDefinition(Binding* binding, const syntax::Tree& tree,
                            const ExpressionPlace& place) {
  if (tree.query != nullptr) return BindWholeQuery(binding, *tree.query).status();
  if (place.old_and_new) return BindOnOldAndNew(binding, *tree.expression, *place.table).status();
  if (place.policy) return CheckPolicy(binding, *tree.expression, *place.table);
  return BindOnColumns(binding, *tree.expression, place.table, place.type).status();
}

absl::Status TakeOverTexts(const ObjectSet& before, CatalogChanges* loaded) {
  std::optional<Catalog> catalog;
  for (auto& [id, object] : *loaded) {
    const Table* const table = ObjectAs<Table>(object.get());
    if (table == nullptr || !table->HasUnresolvedDefinition()) continue;
    if (!catalog) catalog.emplace(0, before.With(*loaded));
    const auto copy = std::make_shared<Table>(*table);
    ForEachDefinition(*copy, [&](DefinitionKind kind, const std::string& name, Definition& each) {
      if (each.resolved()) return;
      absl::StatusOr<Definition> resolved =
          ResolveRecordedText(*catalog, *table, kind, name, each.text);
      if (!resolved.ok()) return;
      each.tree = std::move(resolved->tree);
      each.uses = std::move(resolved->uses);
    });
    object = copy;
  }
  // An interrupt may be why a text did not bind.
  return catalog ? runtime::CheckInterrupt() : absl::OkStatus();
}

}  // namespace sql
