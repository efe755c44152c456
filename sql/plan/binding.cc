#include "sql/plan/binding.h"

#include <algorithm>
#include <string>

#include "runtime/interrupt.h"
#include "runtime/status_macros.h"
#include "sql/plan/bind/table_expression.h"
#include "sql/plan/estimates.h"
#include "sql/syntax/parse.h"
#include "sql/types/error.h"
#include "sql/types/internal_error.h"

namespace sql {

namespace {

NameUses::Column UseOf(const Scope::Column& column, int position) {
  NameUses::Column use{.position = position,
                       .range = std::string(column.range),
                       .name = std::string(column.name),
                       .column = column.id};
  if (column.relation != nullptr) use.table = column.relation->id;
  return use;
}

}  // namespace

Binding::Binding(const Catalog& catalog, std::vector<Type> parameter_types, TableSizes* sizes,
                 Isolation isolation)
    : catalog_(catalog),
      sizes_(sizes),
      isolation_(isolation),
      parameters_{std::move(parameter_types)},
      resolver_(&parameters_, &catalog) {
  resolver_.dates().order = catalog.scope().date_order;
  resolver_.set_check_binder([this](const std::string& text, const ExpressionPtr& value) {
    return BindDomainCheck(catalog_, text, value);
  });
}

Attribute Binding::AddTable(const Table& table) {
  if (table.kind != Table::Kind::kSystemView) relations_.insert(table.id);
  const Attribute first = attributes_.size();
  attributes_.reserve(first + table.columns.size());
  for (size_t i = 0; i < table.columns.size(); ++i) {
    const Column& column = table.columns[i];
    attributes_.push_back({.name = column.name, .type = column.type, .table = &table, .column = i});
  }
  return first;
}

TableColumns Binding::ColumnsOf(const Table& table, Attribute first) const {
  TableColumns columns{.table = &table, .first = first, .rows = EstimateRows(table, sizes_)};
  if (std::ranges::any_of(table.indexes, &Index::partial) ||
      std::ranges::any_of(table.columns, &Column::is_index_expression)) {
    columns.rules = RulesOf(catalog_, table).value_or(nullptr);
  }
  return columns;
}

absl::Status Binding::CountQuery() {
  constexpr size_t kQueriesMax = 20'000;
  if (++queries_ <= kQueriesMax) return runtime::CheckInterrupt();
  return SqlError({.sqlstate = sqlstate::kStatementTooComplex,
                   .message = "statement too complex",
                   .detail = "It expands to more than 20000 queries."});
}

ExpressionPtr Binding::Ref(Attribute attribute) const {
  const AttributeInfo& info = attributes_[attribute];
  if (info.definition != nullptr) return info.definition;
  return MakeColumnRef(info.type, attribute, std::string(info.name));
}

absl::StatusOr<const syntax::Select*> Binding::ParseView(const Table& view) {
  ASSIGN_OR_RETURN(std::vector<syntax::Statement> parsed, syntax::Parse(view.view->query_text));
  if (parsed.size() != 1 || !std::holds_alternative<syntax::Select>(parsed[0].node))
    return InternalError("the definition of a view is not a query");
  relations_.insert(view.id);
  return &std::get<syntax::Select>(views_.emplace_back(std::move(parsed[0])).node);
}

void Binding::NoteRelation(const Table& table, int position) {
  if (uses_ != nullptr && open_views_.empty()) uses_->relations.push_back({position, table.id});
}

void Binding::NoteColumn(const Scope::Column& column, int position) {
  if (uses_ != nullptr && open_views_.empty()) uses_->columns.push_back(UseOf(column, position));
}

void Binding::NoteStar(const std::vector<Scope::Column>& columns, int position) {
  if (uses_ == nullptr || !open_views_.empty()) return;
  uses_->stars.push_back({.position = position});
  for (const Scope::Column& column : columns)
    uses_->stars.back().columns.push_back(UseOf(column, -1));
}

}  // namespace sql
