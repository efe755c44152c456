// Scans of tables and their indexes.
#include <algorithm>
#include <limits>
#include <memory>
#include <utility>

#include "runtime/base/status_macros.h"
#include "sql/engine/exec/kept_rows.h"
#include "sql/engine/exec/read_ahead.h"
#include "sql/engine/exec/scan/bucket_merge.h"
#include "sql/engine/exec/scan/index_reader.h"
#include "sql/engine/exec/scan/inverted_scan.h"
#include "sql/engine/exec/scan/long_scan.h"
#include "sql/engine/exec/scan/nearest_scan.h"
#include "sql/engine/exec/scan/partition_reader.h"
#include "sql/engine/exec/scan/shard_work.h"
#include "sql/engine/exec/scan/widening_scan.h"
#include "sql/engine/exec/spill/kept_buffer.h"
#include "sql/engine/exec/step.h"
#include "sql/engine/exec/usage_tally.h"
#include "sql/engine/expression/batches/column_batch.h"
#include "sql/engine/types/internal_error.h"

namespace sql {

using runtime::Task;

namespace {

// Reads an index page by page. The first page is no larger than the limit and later pages grow,
// which avoids reading and locking unneeded rows. After a full page, a long scan takes over.
class ScanCursor final : public Cursor {
 public:
  ScanCursor(const ScanPlan* plan, ExecutionContext* context)
      : plan_(*plan), context_(*context), reader_(plan, context) {
    reader_.OmitKeys();
  }

  Task<absl::StatusOr<Batch>> Next() override {
    if (!run_.begun && !plan_.keys.empty())
      CO_RETURN_IF_ERROR(co_await ComputeKeys(&plan_, &context_));
    if (!run_.begun) CO_RETURN_IF_ERROR(Guarded([&] { return Begin(); }));
    while (!ended()) {
      Batch batch;
      if (reader_.has_more() || run_.next_point == points_.size()) {
        CO_ASSIGN_OR_RETURN(batch, co_await Read());
      } else if (reader_.covers()) {
        std::vector<txn::Key> keys;
        CO_ASSIGN_OR_RETURN(txn::ReadResult read,
                            co_await reader_.ReadEntries(TakePoints(), &keys));
        IndexReader::Found found;
        CO_RETURN_IF_ERROR(reader_.AddEntries(&keys, &read.values, &found));
        batch = std::move(found.rows);
      } else {
        CO_ASSIGN_OR_RETURN(IndexReader::Found found, co_await reader_.Get(TakePoints()));
        batch = std::move(found.rows);
      }
      if (batch.size() > run_.left) batch.resize(run_.left);
      run_.left -= batch.size();
      if (!batch.empty()) co_return batch;
    }
    co_return Batch();
  }
  Task<absl::StatusOr<ColumnBatch>> NextColumns() override {
    if (!by_column()) co_return co_await Cursor::NextColumns();
    CO_ASSIGN_OR_RETURN(ColumnBatch batch, co_await run_.long_scan->NextColumns());
    if (batch.selected.empty()) run_.ranges = {};
    co_return batch;
  }
  bool by_column() const override {
    return run_.long_scan != nullptr && !run_.may_stop_early && !ended() &&
           run_.long_scan->by_column();
  }
  bool ended() const override {
    const bool has_more = reader_.has_more() || run_.next_point < points_.size() ||
                          !run_.ranges.done() || (run_.merge != nullptr && !run_.merge->done());
    return run_.begun && (run_.left == 0 || !has_more);
  }
  bool TakeHints(const CursorHints& hints) override {
    if (hints.rows) {
      run_.page_rows = std::clamp<size_t>(*hints.rows, 1, kBatchRows);
      run_.may_stop_early |= *hints.rows < kBatchRows;
    }
    if (hints.omitted != nullptr) reader_.Omit(*hints.omitted, hints.appends_stored);
    // Under a limit, dropping a row would bring another one in.
    if (plan_.limit != nullptr) return false;
    if (hints.matches != nullptr) run_.hints.joins.push_back(*hints.matches);
    if (hints.top != nullptr) run_.hints.top = *hints.top;
    return false;
  }
  Task<absl::StatusOr<bool>> Delegate(ShardWork* work) override {
    work->scan = &plan_;
    work->hints = run_.hints;
    if (work->rest) work->rest = UnreadParts();
    const bool can_go_on =
        work->rest && run_.is_long && run_.long_scan == nullptr && !reader_.has_more();
    co_return (!run_.begun || can_go_on) && plan_.keys.empty() &&
        plan_.limit == nullptr&& reader_.covers() && IsShared(plan_.lock) &&
        !reader_.spans().are_points() && !context_.batch;
  }
  bool Rewind() override;

 private:
  absl::Status Begin();
  std::vector<txn::KeyRange> UnreadParts() const {
    const std::vector<txn::KeyRange>& parts = run_.ranges.parts();
    return {parts.begin() + static_cast<ptrdiff_t>(run_.ranges.first()), parts.end()};
  }
  void KeepToBatch(std::vector<txn::KeyRange>* ranges);
  Task<absl::StatusOr<Batch>> Read() {
    if (reader_.has_more()) return WithLaterRanges(RestOfRead());
    if (run_.is_long) return NextOfLongScan();
    run_.range = run_.ranges.first();
    return WithLaterRanges(NextPage());
  }
  // Lets the first pages of the later ranges travel with a read of the current one.
  Task<absl::StatusOr<Batch>> WithLaterRanges(Task<absl::StatusOr<Batch>> read) const {
    if (run_.ahead == nullptr || run_.page_rows < kBatchRows) return read;
    return run_.ahead->Run(run_.range, run_.ranges.parts().size(), std::move(read));
  }
  void PrepareReadAhead();
  Task<absl::Status> Rehearse(size_t range, ExecutionContext* context) const;
  Task<absl::StatusOr<Batch>> RestOfRead() {
    CO_ASSIGN_OR_RETURN(IndexReader::Found found, co_await reader_.More());
    co_return std::move(found.rows);
  }
  std::vector<txn::Key> TakePoints();
  Task<absl::StatusOr<Batch>> NextPage();
  Task<absl::StatusOr<Batch>> NextOfLongScan();
  bool MayReadAhead() const;

  const ScanPlan& plan_;
  ExecutionContext& context_;

  // Rewind() empties these, and keeps their memory for the next run.
  IndexReader reader_;
  std::vector<txn::Key> points_;  // The keys to read, in scan order.

  struct RunState {
    bool begun = false;
    uint64_t left = std::numeric_limits<uint64_t>::max();
    txn::UnreadRanges ranges;            // In scan order. A scan has either these or `points_`.
    std::unique_ptr<BucketMerge> merge;  // If set, it has the ranges instead.
    size_t next_point = 0;
    size_t range = 0;  // The range of the last page.
    size_t page_rows = kBatchRows;
    bool may_stop_early = false;
    std::unique_ptr<ReadAhead> ahead;  // Null unless there are several ranges.
    ScanHints hints;
    bool is_long = false;
    CursorPtr long_scan;
  } run_;
};

bool ScanCursor::Rewind() {
  run_ = {};
  reader_.Rewind();
  ClearBuffer(&points_);
  return true;
}

absl::Status ScanCursor::Begin() {
  run_.begun = true;
  ASSIGN_OR_RETURN(const std::optional<uint64_t> limit, LimitOf(plan_.limit, &context_));
  if (limit) {
    run_.left = *limit;
    run_.may_stop_early = true;
    run_.page_rows = std::clamp<uint64_t>(*limit, 1, run_.page_rows);
  }
  const Evaluation in = On(&context_, nullptr);
  std::vector<txn::KeyRange> ranges;
  if (reader_.spans().are_points()) {
    RETURN_IF_ERROR(reader_.spans().AddPoints(in, &points_));
    KeepToBatch(&ranges);
    if (points_.size() > 1) {
      std::sort(points_.begin(), points_.end());
      points_.erase(std::unique(points_.begin(), points_.end()), points_.end());
      if (plan_.merges_buckets) SortAcrossBuckets(plan_, &points_);
      if (plan_.backward) std::reverse(points_.begin(), points_.end());
    }
    CountScans(context_.links.usage, plan_, points_.size());
    return absl::OkStatus();
  }
  RETURN_IF_ERROR(reader_.spans().AddRanges(in, &ranges));
  KeepToBatch(&ranges);
  if (ranges.size() > 1) Unite(&ranges);
  CountScans(context_.links.usage, plan_, ranges.size());
  if (ranges.size() > 1 && plan_.merges_buckets) {
    run_.merge = std::make_unique<BucketMerge>(plan_, std::move(ranges));
    return absl::OkStatus();
  }
  if (ranges.size() > 1) {
    if (plan_.backward) std::reverse(ranges.begin(), ranges.end());
    PrepareReadAhead();
  }
  run_.ranges = txn::UnreadRanges(std::move(ranges));
  return absl::OkStatus();
}

void ScanCursor::KeepToBatch(std::vector<txn::KeyRange>* ranges) {
  const std::optional<BatchRange>& batch = context_.batch;
  if (!batch || batch->stored != plan_.table->id || plan_.index != &plan_.table->primary()) return;
  std::erase_if(points_, [&batch](const txn::Key& key) { return !batch->keys.Contains(key); });
  for (txn::KeyRange& range : *ranges) {  // No range of an index has an open end.
    range = {std::max(range.start, batch->keys.start), std::min(range.end, batch->keys.end)};
  }
  std::erase_if(*ranges, [](const txn::KeyRange& range) { return range.empty(); });
}

void ScanCursor::PrepareReadAhead() {
  // FOR UPDATE with a LIMIT must leave the other rows free.
  const bool locks_all = !run_.may_stop_early && (IsShared(plan_.lock) || IsExclusive(plan_.lock));
  if (plan_.lock != RowLock::kPlain && !locks_all) return;
  run_.ahead = std::make_unique<ReadAhead>(
      &context_, [this](size_t item, ExecutionContext* in) { return Rehearse(item, in); },
      plan_.lock);
  if (run_.may_stop_early) run_.ahead->Expect(1);
}

Task<absl::Status> ScanCursor::Rehearse(size_t range, ExecutionContext* context) const {
  IndexReader reader(&plan_, context);
  txn::UnreadRanges one({run_.ranges.parts()[range]});
  if (one.done()) co_return absl::OkStatus();
  CO_RETURN_IF_ERROR((co_await reader.Scan(&one, 1, kBatchRows, plan_.backward)).status());
  while (reader.has_more()) CO_RETURN_IF_ERROR((co_await reader.More()).status());
  co_return absl::OkStatus();
}

std::vector<txn::Key> ScanCursor::TakePoints() {
  if (points_.size() <= kBatchRows) return std::exchange(points_, {});
  const auto first =
      std::make_move_iterator(points_.begin() + static_cast<ptrdiff_t>(run_.next_point));
  const size_t count = std::min(points_.size() - run_.next_point, kBatchRows);
  run_.next_point += count;
  return {first, first + static_cast<ptrdiff_t>(count)};
}

Task<absl::StatusOr<Batch>> ScanCursor::NextPage() {
  auto read = run_.merge != nullptr ? reader_.Scan(run_.merge.get(), run_.page_rows)
                                    : reader_.Scan(&run_.ranges, 1, run_.page_rows, plan_.backward);
  CO_ASSIGN_OR_RETURN(IndexReader::Found found, co_await std::move(read));
  const bool range_goes_on = run_.ranges.first() == run_.range;
  run_.is_long = run_.page_rows == kBatchRows && range_goes_on && MayReadAhead();
  // If most rows pass the filter, twice the missing rows will probably reach the limit.
  const uint64_t missing = run_.left - std::min<uint64_t>(run_.left, found.rows.size());
  const bool nearly_done = missing < run_.page_rows && 2 * found.rows.size() > run_.page_rows;
  // A short first range, as that of (a, b) > (1, 2), says nothing about the filter.
  const size_t growth = run_.range == 0 && !range_goes_on ? 1 : 4;
  run_.page_rows =
      std::min<uint64_t>(nearly_done ? 2 * missing + 1 : growth * run_.page_rows, kBatchRows);
  co_return std::move(found.rows);
}

bool ScanCursor::MayReadAhead() const {
  if (run_.merge != nullptr) return false;
  const bool ends_soon = plan_.filter == nullptr && run_.left < 8 * kBatchRows;
  return reader_.covers() && !ends_soon && (IsShared(plan_.lock) || IsExclusive(plan_.lock));
}

Task<absl::StatusOr<Batch>> ScanCursor::NextOfLongScan() {
  if (run_.long_scan == nullptr) {
    CO_RETURN_IF_ERROR(Guarded([&] {
      run_.long_scan = OpenLongScan(plan_, UnreadParts(), std::move(run_.hints),
                                    /*reads_all=*/!run_.may_stop_early, &context_);
    }));
  }
  CO_ASSIGN_OR_RETURN(Batch batch, co_await run_.long_scan->Next());
  if (batch.empty()) run_.ranges = {};
  co_return batch;
}

}  // namespace

CursorPtr OpenScan(const ScanPlan& node, ExecutionContext* context) {
  if (node.partitions != nullptr) return OpenPartitionScan(node, context);
  if (node.index->of_vectors()) return OpenNearestScan(node, context);
  if (node.nearest != nullptr) return OpenWideningScan(node, context);
  if (node.index->inverted) return OpenInvertedScan(node, context);
  return std::make_unique<ScanCursor>(&node, context);
}

CursorPtr OpenStep(const ScanPlan& node, ExecutionContext* context) {
  return node.hashed != nullptr ? OpenHashedScan(node, context) : OpenScan(node, context);
}

}  // namespace sql
