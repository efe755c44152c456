#include "sql/plan/table_expression.h"

#include <map>
#include <memory>
#include <utility>

#include "absl/strings/str_cat.h"
#include "runtime/status_macros.h"
#include "sql/expression/evaluate.h"
#include "sql/plan/expression_binder.h"
#include "sql/plan/planner.h"
#include "sql/plan/query_binder.h"
#include "sql/syntax/parse.h"
#include "sql/types/error.h"
#include "sql/types/internal_error.h"

namespace sql {

absl::StatusOr<ExpressionPtr> BindTableExpression(const std::string& text, const Table* table,
                                                  const Type& type) {
  ASSIGN_OR_RETURN(const syntax::ExpressionPtr written, syntax::ParseExpression(text));
  const Catalog nothing(0, {});
  Binding binding(nothing, {});
  Scope scope;
  Clause clause{.name = "DEFAULT expressions", .subqueries = false};
  if (table != nullptr) {
    clause.name = "check constraints";
    RETURN_IF_ERROR(
        AddTableTo(&scope, {.name = {table->name}}, *table, binding.AddTable(*table), -1));
  }
  Found found;
  ExpressionBinder binder(&binding, &scope, clause, &found);
  absl::StatusOr<ExpressionPtr> bound = Guarded([&] { return binder.Bind(*written); });
  if (table == nullptr && HasState(bound.status(), sqlstate::kUndefinedColumn)) {
    return SqlError(sqlstate::kFeatureNotSupported,
                    "cannot use column reference in DEFAULT expression", written->position);
  }
  RETURN_IF_ERROR(bound.status());
  if (!binding.parameters().types.empty()) {
    return SqlError(sqlstate::kUndefinedParameter, "there is no parameter $1", written->position);
  }
  ASSIGN_OR_RETURN(ExpressionPtr cast,
                   binding.resolver().Cast(*std::move(bound), type, CastContext::kAssignment,
                                           written->position));
  return Fold(cast);
}

namespace {

struct BoundTable {
  std::vector<ExpressionPtr> defaults = {};  // An entry is null until its first use.
  std::optional<std::vector<ExpressionPtr>> checks = {};
};
struct BoundTables final : Catalog::Kept {
  std::map<TableId, BoundTable> tables;
};

BoundTable& BoundOf(const Catalog& catalog, const Table& table) {
  if (catalog.kept() == nullptr) catalog.kept() = std::make_unique<BoundTables>();
  return static_cast<BoundTables&>(*catalog.kept()).tables[table.id];
}

}  // namespace

absl::StatusOr<ExpressionPtr> DefaultOf(const Catalog& catalog, const Table& table, size_t column) {
  const std::string& text = table.columns[column].default_text;
  const Type& type = table.columns[column].type;
  if (text.empty()) return MakeConstant(type, Datum());
  std::vector<ExpressionPtr>& defaults = BoundOf(catalog, table).defaults;
  defaults.resize(table.columns.size());
  if (defaults[column] == nullptr) {
    ASSIGN_OR_RETURN(defaults[column], BindTableExpression(text, nullptr, type));
  }
  return defaults[column];
}

absl::StatusOr<std::vector<ExpressionPtr>> ChecksOf(const Catalog& catalog, const Table& table) {
  if (table.checks.empty()) return std::vector<ExpressionPtr>();
  std::optional<std::vector<ExpressionPtr>>& kept = BoundOf(catalog, table).checks;
  if (kept.has_value()) return *kept;
  std::vector<ExpressionPtr> checks;
  for (const Check& check : table.checks) {
    ASSIGN_OR_RETURN(ExpressionPtr bound, BindTableExpression(check.text, &table, kBooleanType));
    checks.push_back(std::move(bound));
  }
  kept = checks;
  return checks;
}

absl::StatusOr<ExpressionPtr> CastForColumn(Binding* binding, const Column& column,
                                            ExpressionPtr value, int position) {
  if (value->type.id != TypeId::kUnknown &&
      !Resolver::CanCast(value->type, column.type, CastContext::kAssignment)) {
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
