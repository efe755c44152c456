#include "sql/migration/row_job.h"

#include <algorithm>
#include <numeric>
#include <utility>

#include "runtime/interrupt.h"
#include "runtime/status_macros.h"
#include "sql/rows/column_coding.h"
#include "sql/types/internal_error.h"

namespace sql {
namespace {

std::vector<size_t> EveryColumnOf(const Table& table) {
  std::vector<size_t> columns(table.columns.size());
  std::iota(columns.begin(), columns.end(), 0);
  return columns;
}

}  // namespace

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
      codec_(std::make_unique<IndexCodec>(catalog, table, table.primary())),
      range_(codec_->All()),
      decoder_(codec_.get(), EveryColumnOf(table)) {}

absl::StatusOr<std::optional<Row>> TableRows::Decode(const txn::ScannedRow& stored) const {
  RETURN_IF_ERROR(runtime::CheckInterrupt());
  if (!range_.Contains(stored.key)) return std::nullopt;
  Row row;
  ASSIGN_OR_RETURN(const bool own, decoder_.Decode(stored.key, stored.value, &row));
  if (!own) return std::nullopt;
  for (size_t i = 0; i < table_.columns.size(); ++i) {
    if (IsPendingCommitTimestamp(table_.columns[i].type, row[i]))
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
