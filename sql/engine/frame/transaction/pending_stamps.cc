#include "sql/engine/frame/transaction/pending_stamps.h"

#include <algorithm>
#include <optional>

#include "sql/engine/catalog/layout/inheritance.h"
#include "sql/engine/catalog/rights/privileges.h"
#include "sql/engine/rows/column_coding.h"

namespace sql {
namespace {

TableId TopOfPartitions(const Catalog& catalog, const Table* table) {
  while (table->partition) table = catalog.FindTable(table->partition->parent);
  return table->id;
}

// The plan's needs list each column that it reads, also through views.
bool ReadsColumn(const PlannedStatement& plan, const Catalog& catalog, const Table& table,
                 const Column& column) {
  const TableId top = TopOfPartitions(catalog, &table);
  return std::ranges::any_of(plan.needs, [&](const Need& need) {
    const Table* const read = catalog.FindTable(need.object);
    if (!(need.privilege & privilege::kSelect) || read == nullptr ||
        (TopOfPartitions(catalog, read) != top && !ShareDescendant(catalog, *read, table))) {
      return false;
    }
    const size_t position = read->FindColumn(column.name).value_or(need.columns.size());
    return position < need.columns.size() && need.columns[position] != 0;
  });
}

}  // namespace

absl::Status PendingStamps::Admit(const PlannedStatement& plan, const Catalog& catalog) {
  for (const auto& [table_id, column_id] : columns_) {
    const Table* const table = catalog.FindTable(table_id);
    const std::optional<size_t> position =
        table != nullptr ? table->FindColumn(column_id) : std::nullopt;
    if (position && ReadsColumn(plan, catalog, *table, table->columns[*position]))
      return PendingValueUnknown(table->columns[*position], "the writing transaction");
  }
  for (const auto& column : plan.stamped_columns) {
    if (std::ranges::count(columns_, column) == 0) columns_.push_back(column);
  }
  return absl::OkStatus();
}

}  // namespace sql
