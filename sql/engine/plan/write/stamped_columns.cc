#include "sql/engine/plan/write/stamped_columns.h"

#include <algorithm>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "runtime/base/status_macros.h"
#include "sql/engine/catalog/layout/inheritance.h"
#include "sql/engine/expression/functions/times/commit_timestamp.h"
#include "sql/engine/plan/bind/table_expression.h"
#include "sql/engine/rows/column_coding.h"

namespace sql {
namespace {

bool IsInPartitionKey(const Table& table, const Column& column) {
  return table.partitioning &&
         std::ranges::any_of(table.partitioning->keys, [&](const Partitioning::Key& key) {
           const Column& part = table.columns[*table.FindColumn(key.column)];
           return part.id == column.id || part.generation.Reads(table.id, column.id);
         });
}

// Names something of the table that needs the column's value when a row is written, or returns "".
std::string WhatNeedsValueOf(const Table& table, size_t position) {
  const Column& column = table.columns[position];
  if (table.kind == Table::Kind::kView) return "an INSTEAD OF trigger";
  if (IsInPartitionKey(table, column)) return "a partition key";
  for (const Index& index : table.indexes) {
    const auto reads = [&](const IndexColumn& key) {
      return key.column == position ||
             table.columns[key.column].generation.Reads(table.id, column.id);
    };
    if (std::ranges::any_of(index.columns, reads) || index.predicate.Reads(table.id, column.id))
      return absl::StrCat("index \"", index.name, "\"");
  }
  for (const ForeignKey& key : table.foreign_keys) {
    if (std::ranges::count(key.columns, column.id) > 0)
      return absl::StrCat("foreign key \"", key.name, "\"");
  }
  std::string found;
  ForEachDefinition(table, [&](DefinitionKind kind, const std::string& name, const Definition& of) {
    const char* const what = kind == DefinitionKind::kGeneration ? "generated column"
                             : kind == DefinitionKind::kCheck    ? "check constraint"
                             : kind == DefinitionKind::kPolicy   ? "policy"
                                                                 : nullptr;
    if (what != nullptr && of.Reads(table.id, column.id))
      found = absl::StrCat(what, " \"", name, "\"");
  });
  return found;
}

absl::Status CheckStampable(const Catalog& catalog, const Table& table, const Column& column) {
  // A row obeys the rules of its partition, and may be read through any table above that.
  std::vector<const Table*> related = catalog.TreeOf(table);
  if (table.is_union()) {
    related = DescendantsOf(catalog, table);
    related.push_back(catalog.FindTable(table.id));
  }
  for (const Table* const stored : std::vector(related)) {
    for (const Table* const ancestor : AncestorsOf(catalog, *stored)) {
      // Only the policies of an ancestor read the rows of its descendants.
      if (ancestor->row_security.enabled && ancestor->FindColumn(column.name))
        related.push_back(ancestor);
    }
  }
  for (const Table* above = &table; above->partition; related.push_back(above))
    above = catalog.FindTable(above->partition->parent);
  for (const Table* const each : related) {
    const std::string user = WhatNeedsValueOf(*each, *each->FindColumn(column.name));
    if (!user.empty()) return PendingValueUnknown(column, user);
  }
  return absl::OkStatus();
}

}  // namespace

absl::Status CheckStampedDefaults(const Catalog& catalog, const Table& table) {
  for (size_t i = 0; i < table.columns.size(); ++i) {
    const Column& column = table.columns[i];
    if (!MayHaveStampedDefault(column)) continue;
    const absl::StatusOr<ExpressionPtr> value = DefaultOf(catalog, table, i);
    if (value.ok() && AsPendingCommitTimestamp(*value) != nullptr)
      RETURN_IF_ERROR(CheckStampable(catalog, table, column));
  }
  return absl::OkStatus();
}

absl::StatusOr<ExpressionPtr> StampedColumns::Assign(size_t column, ExpressionPtr value) {
  ExpressionPtr pending = AsPendingCommitTimestamp(value);
  if (pending == nullptr || table_.columns[column].type != Type{TypeId::kTimestamptz}) return value;
  RETURN_IF_ERROR(Add(column));
  return pending;
}

absl::Status StampedColumns::Add(size_t column) {
  if (!columns_.insert(column).second) return absl::OkStatus();
  binding_.stamped_columns().emplace_back(table_.id, table_.columns[column].id);
  return CheckStampable(binding_.catalog(), table_, table_.columns[column]);
}

absl::Status StampedColumns::CheckUnread(const AttributeSet& read, Attribute first,
                                         absl::string_view reader) const {
  for (const size_t column : columns_) {
    if (read.Has(first + column)) return PendingValueUnknown(table_.columns[column], reader);
  }
  return absl::OkStatus();
}

}  // namespace sql
