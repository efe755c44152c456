// Builds the definitions of primary keys, unique constraints and indexes (definitions.h).
#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "runtime/status_macros.h"
#include "sql/rows/key_datum.h"
#include "sql/schema/definitions.h"
#include "sql/schema/relation_names.h"
#include "sql/schema/storage_hints.h"
#include "sql/types/error.h"

namespace sql {
namespace {

constexpr size_t kIndexColumnsMax = 32;

absl::Status CheckKeyType(const Column& column, int position) {
  if (IsKeyType(column.type)) return absl::OkStatus();
  return NotSupported(absl::StrCat("an index on a column of type ", TypeName(column.type)),
                      position);
}

absl::Status CheckIndexSize(size_t columns, int position) {
  if (columns <= kIndexColumnsMax) return absl::OkStatus();
  return SqlError(sqlstate::kLimitExceeded,
                  absl::StrCat("cannot use more than ", kIndexColumnsMax, " columns in an index"),
                  position);
}

bool Has(const Index& index, size_t column) {
  return std::any_of(index.columns.begin(), index.columns.end(),
                     [column](const IndexColumn& each) { return each.column == column; });
}

absl::StatusOr<std::string> NameOf(const std::string& written,
                                   const std::vector<std::string>& columns, absl::string_view label,
                                   const TablesEditor& tables, const Table& table, int position) {
  const auto is_taken = [&tables, &table](const std::string& name) {
    return name == table.name || table.FindIndex(name) != nullptr || tables.IsTaken(name);
  };
  if (written.empty()) return MakeName(table.name, columns, label, is_taken);
  if (!is_taken(written)) return written;
  return SqlError(sqlstate::kDuplicateTable,
                  absl::StrCat("relation \"", written, "\" already exists"), position);
}

IndexId TakeIndexId(Table* table) {
  const IndexId id = table->next_index;
  table->next_index = IndexId(id.value() + 1);
  return id;
}

}  // namespace

absl::StatusOr<size_t> RequireColumn(const Table& table, const std::string& column, int position) {
  const std::optional<size_t> found = table.FindColumn(column);
  if (found && !table.columns[*found].hidden) return *found;
  return SqlError(
      sqlstate::kUndefinedColumn,
      absl::StrCat("column \"", column, "\" of relation \"", table.name, "\" does not exist"),
      position);
}

absl::StatusOr<Index> DefineKey(const syntax::Constraint& written, const TablesEditor& tables,
                                Table* table) {
  const bool primary = written.kind == syntax::Constraint::Kind::kPrimaryKey;
  Index index{.id = {}, .name = {}, .unique = true, .columns = {}, .constraint = true};
  RETURN_IF_ERROR(CheckIndexHints(written.storage));
  for (const std::string& name : written.columns) {
    const std::optional<size_t> column = table->FindColumn(name);
    if (!column || table->columns[*column].hidden) {
      return SqlError(sqlstate::kUndefinedColumn,
                      absl::StrCat("column \"", name, "\" named in key does not exist"),
                      written.position);
    }
    if (Has(index, *column)) {
      return SqlError(sqlstate::kDuplicateColumn,
                      absl::StrCat("column \"", name, "\" appears twice in ",
                                   primary ? "primary key" : "unique", " constraint"),
                      written.position);
    }
    RETURN_IF_ERROR(CheckKeyType(table->columns[*column], written.position));
    index.columns.push_back({*column});
  }
  RETURN_IF_ERROR(CheckIndexSize(index.columns.size(), written.position));
  ASSIGN_OR_RETURN(index.name,
                   NameOf(written.name, primary ? std::vector<std::string>() : written.columns,
                          primary ? "pkey" : "key", tables, *table, written.position));
  index.id = TakeIndexId(table);
  return index;
}

absl::StatusOr<Index> DefineIndex(const syntax::CreateIndex& written, const TablesEditor& tables,
                                  Table* table) {
  Index index{.id = {}, .name = {}, .unique = written.unique, .columns = {}};
  RETURN_IF_ERROR(CheckIndexHints(written.storage));
  std::vector<std::string> names;
  for (const syntax::ColumnOrder& order : written.columns) {
    ASSIGN_OR_RETURN(const size_t column, RequireColumn(*table, order.column, written.position));
    RETURN_IF_ERROR(CheckKeyType(table->columns[column], written.position));
    const Type& type = table->columns[column].type;
    if (order.collated) RETURN_IF_ERROR(CheckCollatable(type));
    if (!order.operator_class.empty()) {
      RETURN_IF_ERROR(CheckOperatorClass(order.operator_class, type));
    }
    names.push_back(order.column);
    if (Has(index, column)) continue;  // A repeated column does not affect the order.
    index.columns.push_back({column,
                             {.descending = order.descending,
                              .nulls_first = order.nulls_first.value_or(order.descending)}});
  }
  RETURN_IF_ERROR(CheckIndexSize(index.columns.size(), written.position));
  for (const std::string& name : written.include) {
    ASSIGN_OR_RETURN(const size_t column, RequireColumn(*table, name, written.position));
    if (!Has(index, column) && !std::count(index.include.begin(), index.include.end(), column)) {
      index.include.push_back(column);
    }
  }
  ASSIGN_OR_RETURN(index.name,
                   NameOf(written.name, names, "idx", tables, *table, written.position));
  index.id = TakeIndexId(table);
  return index;
}

}  // namespace sql
