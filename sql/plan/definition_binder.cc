#include "sql/plan/definition_binder.h"

#include <algorithm>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "runtime/interrupt.h"
#include "runtime/status_macros.h"
#include "sql/expression/functions/stored_tree.h"
#include "sql/plan/bind/change_target.h"
#include "sql/plan/bind/resolution.h"
#include "sql/plan/optimize/physical_planner.h"
#include "sql/plan/system_view.h"
#include "sql/types/error.h"
#include "sql/types/internal_error.h"
#include "sql/types/type_definition.h"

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
  return binding->resolver().Cast(*bound, type == kUnknownType ? kTextType : type,
                                  CastContext::kAssignment, written.position);
}

struct WholeRowFinder final : syntax::TreeVisitor {
  void Visit(syntax::ExpressionPtr* expression) override {
    const auto* const key = std::get_if<syntax::ColumnKey>(&(*expression)->node);
    found |= key != nullptr && key->column == syntax::ColumnKey::kWholeRow;
  }
  bool found = false;
};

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

// Whether the tree names a column with this number. Those of system views are checksums, so they
// differ from all others.
bool NamesColumn(syntax::Tree* tree, uint32_t number) {
  struct Finder final : syntax::TreeVisitor {
    void Visit(syntax::ExpressionPtr* expression) override {
      const auto* const key = std::get_if<syntax::ColumnKey>(&(*expression)->node);
      found |= key != nullptr && key->column == wanted;
    }
    uint32_t wanted = 0;
    bool found = false;
  } finder;
  finder.wanted = number;
  syntax::Walk(tree, &finder);
  return finder.found;
}

}  // namespace

absl::StatusOr<ResolvedQuery> ResolveQuery(const DefinitionSource& source,
                                           const std::string& text) {
  ASSIGN_OR_RETURN(syntax::Tree tree, OpenQuery(*source.catalog, {.text = text}));
  if (std::ranges::any_of(tree.query->with, [](const auto& with) { return !with.select; }))
    return NotSupported("a data-modifying statement in a view or in CREATE TABLE AS");
  Resolution resolution(&tree);
  Binding binding(*source.catalog, source.parameters);
  if (source.session == nullptr) binding.ReadsOldText();
  binding.set_resolution(&resolution);
  ASSIGN_OR_RETURN(const Query query, BindWholeQuery(&binding, *tree.query));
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
  ASSIGN_OR_RETURN(syntax::Tree tree, OpenExpression(*source.catalog, {.text = text}));
  Resolution resolution(&tree);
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

const Definition& DefaultFor(const Catalog& catalog, const Column& column) {
  if (!column.default_value.empty() || !IsDomain(column.type)) return column.default_value;
  const Table* const domain = catalog.FindTable(TableId(column.type.definition->oid));
  return domain == nullptr ? column.default_value : DefaultFor(catalog, domain->columns.front());
}

ExpressionPlace PlaceOf(const Table& table, DefinitionKind kind, const std::string& name) {
  if (kind != DefinitionKind::kDefault && kind != DefinitionKind::kGeneration)
    return {&table, kBooleanType};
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

absl::StatusOr<std::string> NewerFeatureIn(const Catalog& catalog, const Table& table,
                                           DefinitionKind kind, const std::string& name,
                                           const Definition& definition) {
  ASSIGN_OR_RETURN(syntax::Tree tree, OpenTree(catalog, definition));
  Binding binding(catalog, {});
  const ExpressionPlace place = PlaceOf(table, kind, name);
  RETURN_IF_ERROR(
      tree.query != nullptr
          ? BindWholeQuery(&binding, *tree.query).status()
          : BindOnColumns(&binding, *tree.expression, place.table, place.type).status());
  if (const Function* const function = binding.resolver().newer_function())
    return function->is_operator ? "the operator " + function->name
                                 : QualifiedName(*function) + "()";
  for (Attribute attribute = 0; attribute < binding.attributes(); ++attribute) {
    const AttributeInfo& info = binding.Info(attribute);
    const SystemView* const view = info.table ? SystemViewOf(catalog, *info.table) : nullptr;
    if (view == nullptr) continue;
    const std::vector<Column>& columns = info.table->columns;
    const std::string view_name = info.table->schema + "." + info.table->name;
    if (view->traits & kSinceLevel2) return "the view " + view_name;
    if (info.column + view->columns_since_level_2 >= columns.size() &&
        NamesColumn(&tree, ColumnNumberOf(*info.table, columns[info.column])))
      return "the column " + view_name + "." + columns[info.column].name;
  }
  return "";
}

absl::Status TakeOverTexts(const Catalog& catalog, CatalogChanges* loaded) {
  for (auto& [id, object] : *loaded) {
    const Table* const table = ObjectAs<Table>(object.get());
    if (table == nullptr) continue;
    bool has_text = false;
    ForEachDefinition(*table, [&](DefinitionKind, const std::string&, const Definition& each) {
      has_text |= !each.resolved();
    });
    if (!has_text) continue;
    const auto copy = std::make_shared<Table>(*table);
    ForEachDefinition(*copy, [&](DefinitionKind kind, const std::string& name, Definition& each) {
      if (each.resolved()) return;
      absl::StatusOr<Definition> resolved =
          ResolveRecordedText(catalog, *table, kind, name, each.text);
      if (!resolved.ok()) return;
      each.tree = std::move(resolved->tree);
      each.uses = std::move(resolved->uses);
    });
    object = copy;
  }
  return runtime::CheckInterrupt();
}

}  // namespace sql
