#include "sql/migration/row_job.h"

#include <algorithm>
#include <numeric>
#include <utility>

#include "runtime/interrupt.h"
#include "runtime/status_macros.h"
#include "sql/rows/column_coding.h"
#include "sql/types/internal_error.h"

namespace sql {

bool RowJob::SharesRange() const {
  const Table& table = *inputs().front();
  return std::ranges::any_of(
      outputs(), [&table](IndexId index) { return table.SharesRange(*table.FindIndex(index)); });
}

absl::Status RowJob::Duplicate(const Entry&) const {
  return InternalError("a duplicated entry belongs to no unique index");
}

TableRows::TableRows(const Catalog& catalog, const Table& table)
    : table_(table),
      codec_(catalog, table, table.primary()),
      range_(codec_.All()),
      columns_(table.columns.size()) {
  std::iota(columns_.begin(), columns_.end(), 0);
}

absl::StatusOr<std::optional<Row>> TableRows::Decode(const txn::ScannedRow& stored) const {
  RETURN_IF_ERROR(runtime::CheckInterrupt());
  if (!range_.Contains(stored.key)) return std::nullopt;
  ASSIGN_OR_RETURN(std::optional<Row> row, codec_.Decode(stored.key, stored.value, columns_));
  for (size_t i = 0; row && i < table_.columns.size(); ++i) {
    if (IsPendingCommitTimestamp(table_.columns[i].type, (*row)[i]))
      return PendingValueUnknown(table_.columns[i], "a schema change");
  }
  return row;
}

absl::StatusOr<std::vector<Row>> TableRows::DecodeAll(
    const std::vector<txn::ScannedRow>& stored) const {
  std::vector<Row> rows;
  for (const txn::ScannedRow& each : stored) {
    ASSIGN_OR_RETURN(std::optional<Row> row, Decode(each));
    if (row) rows.push_back(*std::move(row));
  }
  return rows;
}

}  // namespace sql
