#include "sql/engine/exec/spill/column_sorter.h"

#include <algorithm>
#include <utility>

#include "runtime/base/status_macros.h"
#include "runtime/tasks/interrupt.h"
#include "sql/engine/exec/spill/on_cores.h"
#include "sql/engine/types/internal_error.h"

namespace sql {

using runtime::Task;

Task<absl::Status> ColumnSorter::Add(ColumnBatch batch) {
  for (RowNumbers rows = batch.selected; !rows.empty();) {
    CO_ASSIGN_OR_RETURN(const size_t added,
                        Guarded([&] { return kept_.Add(batch.columns, rows); }));
    rows.remove_prefix(added);
    if (kept_.full() || kept_.size() / 2 > std::max(limit_, kColumnBatchRows))
      CO_RETURN_IF_ERROR(co_await MakeRoom());
  }
  co_return absl::OkStatus();
}

Task<absl::Status> ColumnSorter::SortKept() {
  sorted_ = kept_.Finish();
  next_ = 0;
  CO_ASSIGN_OR_RETURN(sorted_rows_,
                      co_await order_.Sort(&sorted_, limit_, CoresOf(*kept_.budget())));
  co_return absl::OkStatus();
}

Task<absl::Status> ColumnSorter::MakeRoom() {
  CO_RETURN_IF_ERROR(co_await SortKept());
  if (limit_ <= sorted_.size / 2) {
    kept_.Clear();
    CO_RETURN_IF_ERROR(Guarded([&] { return kept_.AddAll(sorted_.columns, sorted_rows_); }));
    if (!kept_.full()) {
      sorted_ = {};
      co_return absl::OkStatus();
    }
  }
  ColumnStore& run = runs_.Add(std::make_unique<ColumnStore>(kept_.budget()));
  CO_RETURN_IF_ERROR(WriteSorted(&run));
  co_return run.Flush();
}

absl::Status ColumnSorter::WriteSorted(ColumnStore* run) {
  const RowNumbers rows = RowNumbers(sorted_rows_).subspan(0, limit_ - run->size());
  RETURN_IF_ERROR(Guarded([&] { return run->Add(sorted_.columns, rows); }));
  sorted_ = {};
  sorted_rows_.clear();
  kept_.Clear();
  return absl::OkStatus();
}

Task<absl::Status> ColumnSorter::Finish() {
  if (runs_.empty()) {
    CO_RETURN_IF_ERROR(co_await SortKept());
    remaining_ = sorted_rows_.size();
    co_return absl::OkStatus();
  }
  if (kept_.size() > 0) {
    CO_RETURN_IF_ERROR(co_await SortKept());
    ColumnStore& run = runs_.Add(std::make_unique<ColumnStore>(kept_.budget()));
    CO_RETURN_IF_ERROR(WriteSorted(&run));
    CO_RETURN_IF_ERROR(run.Flush());
  }
  // A merge keeps a piece of each run in memory twice, so wide rows allow fewer runs at once.
  size_t piece_bytes = BlockFile::kBlockBytes;
  for (const auto& run : runs_.all()) piece_bytes = std::max(piece_bytes, run->piece_bytes_max());
  const size_t merge_bytes = std::max<size_t>(kept_.budget()->limits().work_mem, 256 << 10);
  const size_t fan_in = std::clamp<size_t>(merge_bytes / (2 * piece_bytes), 4, 128);
  while (runs_.size() > fan_in) CO_RETURN_IF_ERROR(co_await MergeGroup(runs_.TakeGroup(fan_in)));
  BeginMerge(runs_.TakeAll());
  co_return absl::OkStatus();
}

Task<absl::Status> ColumnSorter::MergeGroup(SortedRuns<ColumnStore>::Group group) {
  BeginMerge(std::move(group));
  ColumnStore& run = runs_.Add(std::make_unique<ColumnStore>(kept_.budget()));
  while (run.size() < remaining_) {
    CO_RETURN_IF_ERROR(co_await MergeMore());
    CO_RETURN_IF_ERROR(WriteSorted(&run));
  }
  co_return run.Flush();
}

void ColumnSorter::BeginMerge(SortedRuns<ColumnStore>::Group runs) {
  sources_.clear();
  remaining_ = 0;
  for (std::unique_ptr<ColumnStore>& run : runs) {
    remaining_ = std::min(limit_, remaining_ + run->size());
    sources_.push_back({.run = std::move(run)});
  }
}

Task<absl::Status> ColumnSorter::MergeMore() {
  constexpr size_t kRowsForEachCore = 16 << 10;
  sorted_ = {};
  kept_.Clear();
  const size_t wanted = std::min(remaining_, kRowsForEachCore * CoresOf(*kept_.budget()));
  while (!sources_.empty() && kept_.size() < wanted && !kept_.full())
    CO_RETURN_IF_ERROR(Guarded([&] { return KeepUpToBound(); }));
  if (kept_.size() == 0) co_return InternalError("a sort has lost rows");
  co_return co_await SortKept();
}

absl::Status ColumnSorter::KeepUpToBound() {
  // The bound is the first among the last rows of the heads. Of equal rows, the earlier run's comes
  // first. No row that is still on disk precedes it.
  const Source* bound = nullptr;
  for (Source& source : sources_) {
    if (source.next == source.head.size) {
      ASSIGN_OR_RETURN(source.head, source.reader.Next(0));
      source.next = 0;
    }
    if (bound == nullptr || order_.Compare(source.head.columns, source.head.size - 1,
                                           bound->head.columns, bound->head.size - 1) < 0) {
      bound = &source;
    }
  }
  for (Source& source : sources_) {
    const auto is_within = [&](uint32_t row) {
      const int compared =
          order_.Compare(source.head.columns, row, bound->head.columns, bound->head.size - 1);
      return compared < 0 || (compared == 0 && &source < bound);
    };
    RowNumbers rows = RowNumbers(source.head.selected).subspan(source.next);
    if (&source != bound) {
      if (!is_within(rows.front())) continue;
      rows = rows.first(
          static_cast<size_t>(std::ranges::partition_point(rows, is_within) - rows.begin()));
    }
    RETURN_IF_ERROR(kept_.AddAll(source.head.columns, rows));
    source.next += rows.size();
  }
  std::erase_if(sources_, [](const Source& source) {
    return source.next == source.head.size && source.reader.done();
  });
  return absl::OkStatus();
}

Task<absl::StatusOr<ColumnBatch>> ColumnSorter::Take(size_t width) {
  if (remaining_ == 0) co_return ColumnBatch();
  CO_RETURN_IF_ERROR(runtime::CheckInterrupt());
  if (next_ == sorted_rows_.size()) CO_RETURN_IF_ERROR(co_await MergeMore());
  const RowNumbers rows =
      RowNumbers(sorted_rows_).subspan(next_, std::min(remaining_, kColumnBatchRows));
  ColumnBatch batch =
      ColumnBatch::Of(GatherColumns(ColumnSpan(sorted_.columns).first(width), rows), rows.size());
  next_ += rows.size();
  remaining_ -= rows.size();
  if (remaining_ == 0) {
    sources_.clear();
    sorted_ = {};
    sorted_rows_ = std::vector<uint32_t>();
    kept_.Clear();
  }
  co_return batch;
}

}  // namespace sql
