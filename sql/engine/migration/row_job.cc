#include "sql/engine/migration/row_job.h"

#include <algorithm>
#include <numeric>
#include <utility>

#include "runtime/base/status_macros.h"
#include "runtime/tasks/interrupt.h"
#include "sql/engine/rows/column_coding.h"
#include "sql/engine/types/internal_error.h"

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

bool RowJob::Excludes() const {
  const Table& table = *inputs().front();
  return std::ranges::any_of(
      outputs(), [&table](IndexId index) { return table.FindIndex(index)->excludes(); });
}

absl::Status RowJob::Duplicate(const Entry&) const {
  return InternalError("a duplicated entry belongs to no unique index");
}

runtime::Task<absl::Status> RowJob::AddColumns(ColumnBatch*, EntryList*) {
  co_return InternalError("a job that names no columns was given some");
}

runtime::Task<absl::StatusOr<RowJob::Entries>> AddSomeRows(RowJob* job, RowAccess* source,
                                                           std::vector<txn::ScannedRow>* rows,
                                                           size_t* next) {
  constexpr size_t kRowsAtOnce = 4;
  // A job without entries may need one read for each call.
  const size_t step = job->outputs().empty() ? rows->size() : kRowsAtOnce;
  RowJob::Entries entries;
  entries.reserve(job->outputs().empty() ? 0 : rows->size() - *next);
  for (size_t bytes = 0; bytes < kDerivedBytesMax && *next < rows->size();) {
    std::vector<txn::ScannedRow> some;
    some.reserve(step);
    while (some.size() < step && *next < rows->size()) {
      some.push_back(std::move((*rows)[(*next)++]));
    }
    CO_ASSIGN_OR_RETURN(RowJob::Entries more, co_await job->Add(source, std::move(some)));
    for (RowJob::Entry& entry : more) {
      bytes += sizeof(entry) + entry.stored.key.size() + entry.stored.value.size();
      entries.push_back(std::move(entry));
    }
  }
  co_return entries;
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
