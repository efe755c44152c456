#include "sql/exec/spill/row_sorter.h"

#include <algorithm>
#include <limits>
#include <utility>

#include "absl/types/span.h"
#include "runtime/interrupt.h"
#include "runtime/status_macros.h"
#include "sql/exec/spill/kept_buffer.h"

namespace sql {

// Merges runs through a heap of their first rows. Of equal rows, the earlier run's comes first.
class RowSorter::Merge {
 public:
  explicit Merge(absl::Span<const SortColumn> columns) : later_{columns} {}

  // Moves from `runs`, none of which may be empty.
  absl::Status Open(absl::Span<RowStorePtr> runs) {
    sources_.reserve(runs.size());
    for (RowStorePtr& run : runs) {
      rows_ += run->size();
      ASSIGN_OR_RETURN(Row first, run->Take(0));
      sources_.push_back({.run = std::move(run), .head = std::move(first)});
      heap_.push_back(&sources_.back());
    }
    std::ranges::make_heap(heap_, later_);
    return absl::OkStatus();
  }
  size_t rows() const { return rows_; }

  absl::StatusOr<Row> Take() {
    std::ranges::pop_heap(heap_, later_);
    Source& source = *heap_.back();
    Row row = std::move(source.head);
    if (source.next == source.run->size()) {
      source.run.reset();
      heap_.pop_back();
    } else {
      ASSIGN_OR_RETURN(source.head, source.run->Take(source.next++));
      std::ranges::push_heap(heap_, later_);
    }
    return row;
  }

 private:
  struct Source {
    RowStorePtr run;
    Row head;
    size_t next = 1;
  };
  struct Later {
    absl::Span<const SortColumn> columns;
    bool operator()(const Source* a, const Source* b) const {
      const int compared = CompareRows(columns, a->head, b->head);
      return compared != 0 ? compared > 0 : a > b;
    }
  };

  const Later later_;
  std::vector<Source> sources_;
  std::vector<Source*> heap_;
  size_t rows_ = 0;
};

RowSorter::RowSorter(std::vector<SortColumn> columns, MemoryBudget* budget)
    : columns_(std::move(columns)), memory_(budget) {}
RowSorter::~RowSorter() = default;

void RowSorter::Rewind() {
  merge_.reset();
  open_run_.reset();
  ClearBuffer(&runs_);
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
  return runs_.emplace_back(std::move(open_run_))->Flush();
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
  while (runs_.size() > fan_in) RETURN_IF_ERROR(MergeGroupsOf(fan_in));
  merge_ = std::make_unique<Merge>(columns_);
  RETURN_IF_ERROR(merge_->Open(absl::MakeSpan(runs_)));
  remaining_ = std::min(limit_, merge_->rows());
  return absl::OkStatus();
}

absl::Status RowSorter::MergeGroupsOf(size_t fan_in) {
  std::vector<RowStorePtr> runs = std::exchange(runs_, {});
  for (size_t first = 0; first < runs.size(); first += fan_in) {
    Merge merge(columns_);
    RETURN_IF_ERROR(merge.Open(absl::MakeSpan(runs).subspan(first, fan_in)));
    for (size_t left = std::min(limit_, merge.rows()); left > 0; --left) {
      ASSIGN_OR_RETURN(Row row, merge.Take());
      RETURN_IF_ERROR(AddToRun(std::move(row)));
    }
    RETURN_IF_ERROR(EndRun());
  }
  return absl::OkStatus();
}

absl::StatusOr<Row> RowSorter::Take() {
  RETURN_IF_ERROR(runtime::CheckInterrupt());
  --remaining_;
  if (merge_ != nullptr) return merge_->Take();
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
