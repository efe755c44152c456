#include "sql/engine/exec/spill/row_sorter.h"

#include <algorithm>
#include <limits>
#include <utility>

#include "absl/types/span.h"
#include "runtime/base/status_macros.h"
#include "runtime/tasks/interrupt.h"
#include "sql/engine/exec/spill/kept_buffer.h"

namespace sql {

// A source of a RunMerge.
struct RowSorter::Source {
  explicit Source(absl::Span<const SortColumn> order) : columns(order) {}

  absl::Status Advance() {
    if (next == run->size()) {
      run.reset();
    } else {
      ASSIGN_OR_RETURN(head, run->Take(next++));
    }
    return absl::OkStatus();
  }
  int Compare(const Source& other) const { return CompareRows(columns, head, other.head); }

  absl::Span<const SortColumn> columns;
  RowStorePtr run;
  Row head;
  size_t next = 0;
};

RowSorter::RowSorter(std::vector<SortColumn> columns, MemoryBudget* budget)
    : columns_(std::move(columns)), memory_(budget) {}
RowSorter::~RowSorter() = default;

void RowSorter::Rewind() {
  merge_.reset();
  open_run_.reset();
  runs_ = {};
  ClearBuffer(&rows_);
  memory_.GiveAll();
  limit_ = std::numeric_limits<size_t>::max();
  sorted_ = remaining_ = 0;
  widest_row_ = 1;
}

absl::Status RowSorter::Add(Row row) {
  if (sorted_ == limit_ && CompareRows(columns_, row, rows_[sorted_ - 1]) >= 0)
    return absl::OkStatus();
  RETURN_IF_ERROR(memory_.Take(memory_.budget()->OwnBytesOf(row)));
  rows_.push_back(std::move(row));
  if (rows_.size() / 2 > limit_) return SortAndTrim();
  return memory_.ShouldSpill() ? WriteRun() : absl::OkStatus();
}

absl::Status RowSorter::SortAndTrim() {
  RETURN_IF_ERROR(SortRows(columns_, &rows_));
  sorted_ = std::min(limit_, rows_.size());
  for (; rows_.size() > sorted_; rows_.pop_back())
    memory_.Give(memory_.budget()->OwnBytesOf(rows_.back()));
  return absl::OkStatus();
}

absl::Status RowSorter::WriteRun() {
  RETURN_IF_ERROR(SortAndTrim());
  for (Row& row : rows_) RETURN_IF_ERROR(AddToRun(std::move(row)));
  rows_.clear();
  sorted_ = 0;
  memory_.GiveAll();
  return EndRun();
}

absl::Status RowSorter::AddToRun(Row row) {
  if (open_run_ == nullptr) {
    open_run_ = std::make_unique<RowStore>(memory_.budget(), RowStore::Start::kOnDisk);
  }
  widest_row_ = std::max(widest_row_, memory_.budget()->OwnBytesOf(row));
  return open_run_->Add(std::move(row));
}

absl::Status RowSorter::EndRun() {
  if (open_run_ == nullptr) return absl::OkStatus();
  return runs_.Add(std::move(open_run_)).Flush();
}

absl::Status RowSorter::Finish() {
  if (runs_.empty()) {
    RETURN_IF_ERROR(SortAndTrim());
    remaining_ = rows_.size();
    return absl::OkStatus();
  }
  RETURN_IF_ERROR(WriteRun());
  // A merge keeps a page and a row of each run in memory, so wide rows allow fewer runs at once.
  const size_t fan_in = std::clamp<size_t>(kBatchBytes / widest_row_, 4, 128);
  while (runs_.size() > fan_in) RETURN_IF_ERROR(MergeGroup(runs_.TakeGroup(fan_in)));
  for (const RowStorePtr& run : runs_.all())
    remaining_ = std::min(limit_, remaining_ + run->size());
  merge_ = std::make_unique<RunMerge<Source>>();
  return merge_->Open(runs_.TakeAll(), columns_);
}

absl::Status RowSorter::MergeGroup(std::vector<RowStorePtr> group) {
  RunMerge<Source> merge;
  RETURN_IF_ERROR(merge.Open(std::move(group), columns_));
  for (size_t left = limit_; left > 0 && !merge.done(); --left) {
    RETURN_IF_ERROR(AddToRun(std::move(merge.first().head)));
    RETURN_IF_ERROR(merge.Pop());
  }
  return EndRun();
}

absl::StatusOr<Row> RowSorter::Take() {
  RETURN_IF_ERROR(runtime::CheckInterrupt());
  --remaining_;
  if (merge_ != nullptr) {
    Row first = std::move(merge_->first().head);
    RETURN_IF_ERROR(merge_->Pop());
    return first;
  }
  Row& row = rows_[rows_.size() - remaining_ - 1];
  memory_.Give(memory_.budget()->OwnBytesOf(row));
  return std::move(row);
}

absl::StatusOr<std::vector<Row>> RowSorter::TakeBatch(size_t width) {
  std::vector<Row> batch;
  if (merge_ == nullptr && remaining_ == rows_.size() && remaining_ < kBatchRows &&
      !BatchMeter().IsFull(rows_)) {
    batch.swap(rows_);
    remaining_ = 0;
    memory_.GiveAll();
  } else {
    ASSIGN_OR_RETURN(batch, CollectBatch(remaining_, [this] { return Take(); }));
  }
  for (Row& row : batch) row.resize(width);
  return batch;
}

}  // namespace sql
