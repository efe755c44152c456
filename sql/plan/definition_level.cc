#include "sql/plan/definition_level.h"

#include <algorithm>
#include <map>
#include <set>
#include <variant>

#include "absl/strings/str_cat.h"
#include "runtime/status_macros.h"
#include "sql/expression/functions/stored_tree.h"
#include "sql/plan/binding.h"
#include "sql/plan/system_view.h"

namespace sql {
namespace {

// Finds the types, system views and clauses of level 2.
class NewerFeatureFinder final : public syntax::TreeVisitor {
 public:
  explicit NewerFeatureFinder(const Catalog* catalog) : catalog_(*catalog) {}

  void Visit(syntax::ExpressionPtr* expression) override {
    const syntax::Expression::Node& node = (*expression)->node;
    if (const auto* const key = std::get_if<syntax::ColumnKey>(&node)) used_.insert(*key);
    if (const auto* const constant = std::get_if<syntax::TypedValue>(&node)) See(*constant);
    if (const auto* const collate = std::get_if<syntax::Collate>(&node)) {
      const std::string& name = collate->collation.back();
      if (name != "C" && name != "POSIX" && name != "default" && name != "ucs_basic")
        found_ = "the collation " + name;
    }
    const auto* const call = std::get_if<syntax::FunctionCall>(&node);
    if (call != nullptr && call->over != nullptr &&
        call->over->frame.exclusion != syntax::WindowFrame::Exclusion::kNone)
      found_ = "EXCLUDE";
    if (call != nullptr && call->within_group) found_ = "WITHIN GROUP";
    const auto* const special = std::get_if<syntax::Special>(&node);
    if (special != nullptr && special->kind == syntax::Special::Kind::kGrouping)
      found_ = "GROUPING";
  }
  void Visit(syntax::Select* query) override {
    if (!query->grouping.empty()) found_ = "GROUPING SETS";
    if (query->with_ties) found_ = "WITH TIES";
  }
  void Visit(syntax::FromItem* item) override {
    if (const auto* const join = std::get_if<syntax::Join>(&item->node)) {
      used_.insert(join->left_keys.begin(), join->left_keys.end());
      used_.insert(join->right_keys.begin(), join->right_keys.end());
    } else if (const auto* const name = std::get_if<syntax::TableName>(&item->node)) {
      See(TableId(name->id), item->range);
    }
  }
  void Visit(syntax::TypeName* type) override { See(type->resolved); }

  std::string found() const {
    for (const auto& [key, name] : newer_columns_) {
      if (used_.contains(key)) return "the column " + name;
    }
    return found_;
  }

 private:
  void See(const Type& type) {
    if (IsVector(type) || IsOfLevel2(type.id)) found_ = "the type " + TypeName(type);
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
    if ((view->traits & kSinceLevel2) != 0) found_ = "the view " + name;
    const size_t visible = std::ranges::count(table->columns, false, &Column::hidden);
    for (size_t i = visible - view->columns_since_level_2; i < visible; ++i) {
      const Column& column = table->columns[i];
      newer_columns_[{range, ColumnNumberOf(*table, column)}] =
          absl::StrCat(name, ".", column.name);
    }
  }

  const Catalog& catalog_;
  std::string found_;
  std::set<syntax::ColumnKey> used_;
  std::map<syntax::ColumnKey, std::string> newer_columns_;
};

}  // namespace

absl::StatusOr<std::string> NewerFeatureIn(const Catalog& catalog, const Definition& definition,
                                           const ExpressionPlace& place) {
  ASSIGN_OR_RETURN(syntax::Tree tree, OpenTree(catalog, definition));
  Binding binding(catalog, {});
  RETURN_IF_ERROR(BindDefinition(&binding, tree, place));
  if (const Function* const function = binding.resolver().newer_function())
    return function->is_operator ? "the operator " + function->name
                                 : QualifiedName(*function) + "()";
  NewerFeatureFinder finder(&catalog);
  syntax::Walk(&tree, &finder);
  return finder.found();
}

}  // namespace sql
