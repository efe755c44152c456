#include "sql/views/view_rows.h"

#include "runtime/check.h"
#include "sql/catalog/oids.h"
#include "sql/types/array_shape.h"

namespace sql {
namespace {

Datum BlankOf(const Type& type) {
  if (type.array) return {};
  if (IsInteger(type.id) || IsRegistered(type.id)) return Number(0);
  switch (type.id) {
    case TypeId::kBoolean:
      return Datum(false);
    case TypeId::kReal:
    case TypeId::kDouble:
      return Datum(0.0);
    case TypeId::kChar:
      return Datum("");
    default:
      return {};
  }
}

}  // namespace

ViewRows::ViewRows(const Table& view) : view_(view) {
  for (const Column& column : view.columns) {
    positions_.emplace(column.name, blank_.size());
    // The hidden column is `tableoid`, which holds the view's own OID.
    const Datum blank = view.schema == "information_schema" ? Datum() : BlankOf(column.type);
    blank_.push_back(column.hidden ? Number(OidOf(view)) : blank);
  }
}

void ViewRows::Add(std::initializer_list<Field> fields) {
  rows_.push_back(blank_);
  Amend(fields);
}

void ViewRows::Amend(std::initializer_list<Field> fields) {
  Row& row = rows_.back();
  for (const Field& field : fields) {
    const auto found = positions_.find(field.column);
    CHECK(found != positions_.end()) << view_.name << " has no column " << field.column;
    const bool is_vector = IsVector(view_.columns[found->second].type) && !field.value.is_null();
    row[found->second] = is_vector ? Datum(AsVector(field.value.array())) : field.value;
  }
}

Datum Numbers(const std::vector<int64_t>& values) {
  Array array;
  for (const int64_t value : values) array.elements.push_back(Number(value));
  return Datum(std::move(array));
}

}  // namespace sql
