#include "sql/engine/plan/definitions/definition_level.h"

#include <algorithm>
#include <map>
#include <memory>
#include <set>
#include <utility>
#include <variant>

#include "absl/strings/str_cat.h"
#include "runtime/base/status_macros.h"
#include "sql/engine/catalog/objects/system_row_type.h"
#include "sql/engine/expression/functions/objects/stored_tree.h"
#include "sql/engine/plan/binding.h"
#include "sql/engine/plan/definitions/resolved_change.h"
#include "sql/engine/plan/system_view.h"
#include "sql/engine/types/client_address.h"
#include "sql/engine/types/standard_domains.h"
#include "sql/engine/types/text/collation.h"

namespace sql {
namespace {

using runtime::Level;

// Finds the levels of types, system views and clauses.
class NeedFinder final : public syntax::TreeVisitor {
 public:
  explicit NeedFinder(const Catalog* catalog) : catalog_(*catalog) {}

  void Visit(syntax::ExpressionPtr* expression) override {
    const syntax::Expression::Node& node = (*expression)->node;
    if (FormerTypeOf((*expression)->type)) See((*expression)->type);
    if ((*expression)->type == kClientAddressType) need_.Add(Level::k3, "client_addr as an inet");
    if (const auto* const key = std::get_if<syntax::ColumnKey>(&node)) used_.insert(*key);
    if (const auto* const constant = std::get_if<syntax::TypedValue>(&node)) See(*constant);
    if (const auto* const collate = std::get_if<syntax::Collate>(&node)) {
      const std::string& name = collate->collation.back();
      if (name != "C" && name != "POSIX" && name != "default" && name != "ucs_basic")
        need_.Add(Level::k2, "the collation " + name);
      if (collate->id == 0 && IsLibcCollationName(name))
        need_.Add(Level::k3, "the collation " + name);
    }
    const auto* const call = std::get_if<syntax::FunctionCall>(&node);
    if (call != nullptr && call->over != nullptr &&
        call->over->frame.exclusion != syntax::WindowFrame::Exclusion::kNone)
      need_.Add(Level::k2, "EXCLUDE");
    if (call != nullptr && call->within_group) need_.Add(Level::k2, "WITHIN GROUP");
    const auto* const special = std::get_if<syntax::Special>(&node);
    if (special != nullptr && special->kind == syntax::Special::Kind::kGrouping)
      need_.Add(Level::k2, "GROUPING");
  }
  void Visit(syntax::Select* query) override {
    if (!query->grouping.empty()) need_.Add(Level::k2, "GROUPING SETS");
    if (query->with_ties) need_.Add(Level::k2, "WITH TIES");
    for (const syntax::CommonTable& table : query->with) {
      if (table.search || table.cycle) need_.Add(Level::k3, "SEARCH or CYCLE");
    }
  }
  void Visit(syntax::FromItem* item) override {
    if (item->sample != nullptr) need_.Add(Level::k3, "TABLESAMPLE");
    const auto* const function = std::get_if<syntax::FunctionTable>(&item->node);
    if (function != nullptr && !function->rows_from.empty()) need_.Add(Level::k3, "ROWS FROM");
    if (const auto* const join = std::get_if<syntax::Join>(&item->node)) {
      used_.insert(join->left_keys.begin(), join->left_keys.end());
      used_.insert(join->right_keys.begin(), join->right_keys.end());
    } else if (const auto* const name = std::get_if<syntax::TableName>(&item->node)) {
      See(TableId(name->id), item->range);
    }
  }
  void VisitOperators(syntax::OperatorIds* operators) override {
    if (!operators->ids.empty()) need_.Add(Level::k3, "a user's operator");
  }
  void Visit(syntax::TypeName* type) override { See(type->resolved); }

  LevelNeed need() const {
    LevelNeed need = need_;
    if (std::ranges::count(used_, kTableOidNumber, &syntax::ColumnKey::column) > 0)
      need.Add(Level::k3, "tableoid");
    for (const auto& [key, column] : columns_of_views_) {
      if (used_.contains(key)) need.Add(column);
    }
    return need;
  }

 private:
  void See(const Type& type) {
    if (IsSystemRowType(type))
      need_.Add(SinceOfSystemRowType(catalog_, type), "the type " + TypeName(type));
    need_.Add(IsVector(type) ? Level::k2 : SinceOfType(type), "the type " + TypeName(type));
  }
  void See(const syntax::TypedValue& constant) {
    See(constant.type);
    if (constant.type == Type{TypeId::kRegclass} && !constant.value.is_null())
      See(TableId(static_cast<uint64_t>(constant.value.integer())), /*range=*/0);
  }
  void See(TableId relation, uint32_t range) {
    const Table* const table = catalog_.FindTable(relation);
    const SystemView* const view = table == nullptr ? nullptr : SystemViewOf(catalog_, *table);
    if (view == nullptr) return;
    const std::string name = absl::StrCat(table->schema, ".", table->name);
    need_.Add(view->since, "the view " + name);
    const size_t visible = std::ranges::count(table->columns, false, &Column::hidden);
    for (size_t i = 0; i < visible; ++i) {
      const Column& column = table->columns[i];
      columns_of_views_[{range, ColumnNumberOf(*table, column)}] = {
          view->SinceOfColumn(visible - 1 - i),
          absl::StrCat("the column ", name, ".", column.name)};
    }
  }

  const Catalog& catalog_;
  LevelNeed need_;
  std::set<syntax::ColumnKey> used_;
  std::map<syntax::ColumnKey, LevelNeed> columns_of_views_;
};

LevelNeed NeedOfCalls(Binding* binding) {
  LevelNeed need;
  if (const Function* const function = binding->resolver().newest_function()) {
    need.Add(function->since, function->is_operator ? "the operator " + function->name
                                                    : QualifiedName(*function) + "()");
  }
  if (binding->has_set_in_values()) need.Add(Level::k3, "a set-returning function in VALUES");
  return need;
}

}  // namespace

absl::StatusOr<LevelNeed> NeedOfDefinition(const Catalog& catalog, const Definition& definition,
                                           const ExpressionPlace& place) {
  ASSIGN_OR_RETURN(syntax::Tree tree, OpenTree(catalog, definition));
  Binding binding(catalog, {});
  RETURN_IF_ERROR(BindDefinition(&binding, tree, place));
  LevelNeed need = NeedOfCalls(&binding);
  NeedFinder finder(&catalog);
  syntax::Walk(&tree, &finder);
  need.Add(finder.need());
  return need;
}

absl::StatusOr<LevelNeed> NeedOfBodyStatement(const DefinitionSource& source,
                                              const Definition& definition) {
  const Catalog& catalog = *source.catalog;
  ASSIGN_OR_RETURN(syntax::Tree tree, OpenTree(catalog, definition));
  NeedFinder finder(&catalog);
  syntax::Walk(&tree, &finder);
  if (tree.expression != nullptr) {
    tree.query = std::make_unique<syntax::Select>();
    tree.query->items.push_back({std::move(tree.expression)});
  }
  Binding binding(catalog, source.parameters);
  RETURN_IF_ERROR(tree.change != nullptr
                      ? BindChange(&binding, StatementOfChange(catalog, std::move(*tree.change)))
                      : BindDefinition(&binding, tree, {}));
  LevelNeed need = NeedOfCalls(&binding);
  need.Add(finder.need());
  return need;
}

Level SinceOfSystemRowType(const Catalog& catalog, const Type& type) {
  const Table* const table = catalog.FindTable(TableId(IdentityOf(type)));
  const SystemView* const view = table == nullptr ? nullptr : SystemViewOf(catalog, *table);
  return view == nullptr ? Level::k3 : std::max(Level::k3, view->since);
}

}  // namespace sql
