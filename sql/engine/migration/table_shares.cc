#include "sql/engine/migration/table_shares.h"

#include <algorithm>
#include <iterator>
#include <utility>

#include "runtime/base/status_macros.h"
#include "sql/engine/exec/scan/long_scan.h"
#include "txn/calls/shard_map.h"

namespace sql {

using runtime::Task;

namespace {

// The number of entries that the first share yields, and each page of stored rows.
constexpr size_t kFirstShareEntries = 4 << 10;
constexpr size_t kShareEntriesMax = 32 << 10;
constexpr size_t kShareBytesMax = 2 << 20;

}  // namespace

Task<absl::StatusOr<EntryList>> TableShare::Derive(RowJob* job, RowAccess* source) {
  EntryList entries;
  while (!done() && entries.bytes() < kDerivedBytesMax) {
    if (next_batch_ < batches_.size()) {
      CO_RETURN_IF_ERROR(co_await job->AddColumns(&batches_[next_batch_], &entries));
      if (batches_[next_batch_].selected.empty()) batches_[next_batch_++] = {};
      // The other batches probably yield as much as the first.
      if (next_batch_ == 1)
        entries.Reserve(std::min(entries.bytes() * batches_.size(), kDerivedBytesMax));
    } else {
      CO_ASSIGN_OR_RETURN(const RowJob::Entries some,
                          co_await AddSomeRows(job, source, &stored_, &next_stored_));
      for (const RowJob::Entry& entry : some) entries.Add(entry);
    }
  }
  co_return entries;
}

TableShares::TableShares(const RowJob* job, txn::ReadOnly* snapshot, const txn::ShardMap& map,
                         bool scans_by_column)
    : indexes_(std::clamp<size_t>(job->outputs().size(), 1, kFirstShareEntries)),
      share_entries_(kFirstShareEntries),
      rows_(snapshot),
      memory_(job->context().memory) {
  const std::optional<RowJob::Columns> read = job->columns();
  if (!read) {
    txn::ScanQuery query{.range = job->range(), .rows_max = kFirstShareEntries / indexes_};
    query.bytes_max /= indexes_;
    stored_ = txn::ReadShardsAtOnce(snapshot, map, query);
    return;
  }
  plan_.table = read->table;
  plan_.index = &read->table->primary();
  plan_.columns = read->positions;
  context_.rows = &rows_;
  context_.catalog = read->catalog;
  context_.memory = &memory_;
  context_.scans_by_column = scans_by_column;
  columns_ =
      OpenLongScan(plan_, txn::CutAtShards(map, {job->range()}), {}, /*reads_all=*/true, &context_);
}

Task<absl::StatusOr<TableShare>> TableShares::Next() {
  TableShare share;
  while (!done() && share.rows_ < share_entries_ / indexes_ && share.bytes_ < kShareBytesMax) {
    CO_RETURN_IF_ERROR(co_await Extend(&share));
  }
  share_entries_ = std::min(2 * share_entries_, kShareEntriesMax);
  co_return share;
}

Task<absl::Status> TableShares::Extend(TableShare* share) {
  if (stored_) {
    CO_ASSIGN_OR_RETURN(std::vector<txn::ScannedRow> page, co_await stored_->Next());
    share->rows_ += page.size();
    for (const txn::ScannedRow& row : page)
      share->bytes_ += sizeof(row) + row.key.size() + row.value.size();
    std::ranges::move(page, std::back_inserter(share->stored_));
    co_return absl::OkStatus();
  }
  CO_ASSIGN_OR_RETURN(ColumnBatch batch, co_await columns_->NextColumns());
  if (batch.selected.empty()) {
    columns_.reset();
    co_return absl::OkStatus();
  }
  share->rows_ += batch.selected.size();
  share->bytes_ += batch.bytes();
  share->batches_.push_back(std::move(batch));
  co_return absl::OkStatus();
}

}  // namespace sql
