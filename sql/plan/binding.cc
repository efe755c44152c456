#include "sql/plan/binding.h"

#include <algorithm>
#include <string>

#include "sql/plan/estimates.h"
#include "sql/types/error.h"

namespace sql {

Attribute Binding::AddTable(const Table& table) {
  const Attribute first = attributes_.size();
  attributes_.reserve(first + table.columns.size());
  for (size_t i = 0; i < table.columns.size(); ++i) {
    const Column& column = table.columns[i];
    attributes_.push_back({.name = column.name, .type = column.type, .table = &table, .column = i});
  }
  return first;
}

TableColumns Binding::ColumnsOf(const Table& table, Attribute first) const {
  return {.table = &table, .first = first, .rows = EstimateRows(table, sizes_)};
}

absl::Status Binding::CountQuery() {
  constexpr size_t kQueriesMax = 20'000;
  if (++queries_ <= kQueriesMax) return absl::OkStatus();
  return SqlError({.sqlstate = sqlstate::kStatementTooComplex,
                   .message = "statement too complex",
                   .detail = "It expands to more than 20000 queries."});
}

bool Binding::UseFirst(const syntax::CommonTable* table) {
  if (std::find(used_.begin(), used_.end(), table) != used_.end()) return false;
  used_.push_back(table);
  return true;
}

ExpressionPtr Binding::Ref(Attribute attribute) const {
  const AttributeInfo& info = attributes_[attribute];
  return MakeColumnRef(info.type, attribute, std::string(info.name));
}

}  // namespace sql
