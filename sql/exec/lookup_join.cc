// Lookup join: finds the right rows through an index, for a group of left rows at once. All single
// keys are read in one call, and adjacent ranges are merged into one scan.
#include <algorithm>
#include <iterator>
#include <numeric>
#include <utility>

#include "runtime/status_macros.h"
#include "sql/exec/index_reader.h"
#include "sql/exec/joined_rows.h"
#include "sql/exec/memory_hold.h"
#include "sql/exec/spill/batch_meter.h"
#include "sql/exec/step.h"
#include "sql/types/internal_error.h"

namespace sql {

using runtime::Task;

namespace {

constexpr size_t kScansAtOnce = 32;

// The right rows found for a group of left rows, sorted by index key.
class FoundRows {
 public:
  explicit FoundRows(const ExecutionContext* context) : memory_(context) {}

  absl::Status Add(IndexReader::Found found) {
    for (size_t i = 0; i < found.rows.size(); ++i) {
      RETURN_IF_ERROR(memory_.Take(BytesOf(found.rows[i]) + found.keys[i].size()));
      keys_.push_back(std::move(found.keys[i]));
      rows_.push_back(std::move(found.rows[i]));
    }
    return absl::OkStatus();
  }
  // Call after the last Add().
  void Sort() {
    if (std::is_sorted(keys_.begin(), keys_.end())) return;
    std::vector<size_t> places(keys_.size());
    std::iota(places.begin(), places.end(), 0);
    std::sort(places.begin(), places.end(),
              [&](size_t a, size_t b) { return keys_[a] < keys_[b]; });
    std::vector<txn::Key> keys;
    std::vector<Row> rows;
    for (const size_t place : places) {
      keys.push_back(std::move(keys_[place]));
      rows.push_back(std::move(rows_[place]));
    }
    keys_ = std::move(keys);
    rows_ = std::move(rows);
  }
  void Clear() {
    keys_.clear();
    rows_.clear();
    memory_.GiveAll();
  }

  size_t size() const { return rows_.size(); }
  const Row& row(size_t i) const { return rows_[i]; }
  // The first row at or after `key`.
  size_t LowerBound(const txn::Key& key) const {
    return static_cast<size_t>(std::lower_bound(keys_.begin(), keys_.end(), key) - keys_.begin());
  }

 private:
  std::vector<txn::Key> keys_;
  std::vector<Row> rows_;
  MemoryHold memory_;
};

class LookupJoinCursor final : public Cursor {
 public:
  LookupJoinCursor(const LookupJoinPlan* plan, ExecutionContext* context)
      : left_(OpenPlan(*plan->left, context)),
        context_(*context),
        reader_(&plan->right, context),
        found_(context),
        joined_(plan->kind, plan->condition.get(), plan->left->output.size(),
                plan->right.columns.size(), context) {}

  Task<absl::StatusOr<Batch>> Next() override {
    Batch batch;
    while (!meter_.IsFull(batch)) {
      if (!in_row_ && next_left_ == group_end_) {
        // Return the rows at hand before reading more.
        if (!batch.empty()) break;
        CO_RETURN_IF_ERROR(co_await NextGroup());
        if (next_left_ == group_end_) break;
      }
      CO_RETURN_IF_ERROR(Join(&batch));
    }
    co_return batch;
  }
  void Expect(size_t rows) override { left_->Expect(rows); }

 private:
  // A key range of one left row, and its matches: positions [begin, end) in FoundRows.
  struct Lookup {
    size_t left = 0;
    txn::KeyRange range;
    size_t begin = 0;
    size_t end = 0;
  };

  Task<absl::Status> NextGroup();
  Task<absl::Status> LookUpPoints();
  Task<absl::Status> LookUpRanges();
  Task<absl::Status> AddRemaining();
  absl::Status Join(Batch* batch);

  const CursorPtr left_;
  const ExecutionContext& context_;
  IndexReader reader_;
  FoundRows found_;
  JoinedRows joined_;
  BatchMeter meter_;

  Batch left_rows_;
  size_t next_left_ = 0;
  // Left rows before this position have been looked up.
  size_t group_end_ = 0;
  // The number of left rows per group. It shrinks when each has many matches.
  size_t group_rows_ = kBatchRows;
  std::vector<Lookup> lookups_;  // The current group's lookups, ordered by left row.
  size_t next_lookup_ = 0;
  bool in_row_ = false;  // The current left row is only partly joined.
};

Task<absl::Status> LookupJoinCursor::NextGroup() {
  if (next_left_ == left_rows_.size()) {
    CO_ASSIGN_OR_RETURN(left_rows_, co_await left_->Next());
    next_left_ = 0;
  }
  group_end_ = std::min(left_rows_.size(), next_left_ + group_rows_);
  lookups_.clear();
  next_lookup_ = 0;
  found_.Clear();
  if (next_left_ == group_end_) co_return absl::OkStatus();
  CO_RETURN_IF_ERROR(co_await (reader_.spans().are_points() ? LookUpPoints() : LookUpRanges()));
  // Adapt the group size so that a group's matches fill only a few batches.
  if (found_.size() > 8 * kBatchRows) {
    group_rows_ = std::max<size_t>(1, group_rows_ / 8);
  } else if (found_.size() < kBatchRows) {
    group_rows_ = std::min(kBatchRows, 2 * group_rows_);
  }
  co_return absl::OkStatus();
}

Task<absl::Status> LookupJoinCursor::LookUpPoints() {
  std::vector<txn::Key> keys;
  for (size_t left = next_left_; left < group_end_; ++left) {
    const size_t before = keys.size();
    CO_RETURN_IF_ERROR(Guarded(
        [&] { return reader_.spans().AddPoints(On(&context_, &left_rows_[left]), &keys); }));
    std::sort(keys.begin() + static_cast<ptrdiff_t>(before), keys.end());
    keys.erase(std::unique(keys.begin() + static_cast<ptrdiff_t>(before), keys.end()), keys.end());
    for (size_t i = before; i < keys.size(); ++i) {
      lookups_.push_back({.left = left, .range = {keys[i], storage::KeyAfter(keys[i])}});
    }
  }
  std::sort(keys.begin(), keys.end());
  keys.erase(std::unique(keys.begin(), keys.end()), keys.end());
  if (keys.empty()) co_return absl::OkStatus();
  CO_ASSIGN_OR_RETURN(IndexReader::Found found, co_await reader_.Get(std::move(keys)));
  CO_RETURN_IF_ERROR(found_.Add(std::move(found)));
  if (reader_.has_more()) CO_RETURN_IF_ERROR(co_await AddRemaining());
  co_return absl::OkStatus();
}

Task<absl::Status> LookupJoinCursor::LookUpRanges() {
  std::vector<txn::KeyRange> all;
  for (size_t left = next_left_; left < group_end_; ++left) {
    std::vector<txn::KeyRange> ranges;
    CO_RETURN_IF_ERROR(Guarded(
        [&] { return reader_.spans().AddRanges(On(&context_, &left_rows_[left]), &ranges); }));
    Unite(&ranges);
    for (txn::KeyRange& range : ranges) {
      all.push_back(range);
      lookups_.push_back({.left = left, .range = std::move(range)});
    }
  }
  Unite(&all);
  // Use the ranges as a stack, onto which their unread parts are pushed back.
  std::reverse(all.begin(), all.end());
  while (!all.empty()) {
    const auto first = all.end() - static_cast<ptrdiff_t>(std::min(all.size(), kScansAtOnce));
    std::vector<txn::KeyRange> some(std::make_move_iterator(first),
                                    std::make_move_iterator(all.end()));
    all.erase(first, all.end());
    CO_ASSIGN_OR_RETURN(IndexReader::Page page,
                        co_await reader_.Scan(std::move(some), false, kBatchRows));
    std::move(page.rest.begin(), page.rest.end(), std::back_inserter(all));
    CO_RETURN_IF_ERROR(found_.Add(std::move(page.found)));
    if (reader_.has_more()) CO_RETURN_IF_ERROR(co_await AddRemaining());
  }
  found_.Sort();
  co_return absl::OkStatus();
}

Task<absl::Status> LookupJoinCursor::AddRemaining() {
  while (reader_.has_more()) {
    CO_ASSIGN_OR_RETURN(IndexReader::Found found, co_await reader_.More());
    CO_RETURN_IF_ERROR(found_.Add(std::move(found)));
  }
  co_return absl::OkStatus();
}

absl::Status LookupJoinCursor::Join(Batch* batch) {
  if (!in_row_) {
    joined_.Begin(std::move(left_rows_[next_left_]));
    in_row_ = true;
  }
  for (; next_lookup_ < lookups_.size() && lookups_[next_lookup_].left == next_left_;
       ++next_lookup_) {
    Lookup& lookup = lookups_[next_lookup_];
    if (lookup.end == 0) {
      lookup.begin = found_.LowerBound(lookup.range.start);
      lookup.end = lookup.range.end.empty() ? found_.size() : found_.LowerBound(lookup.range.end);
    }
    for (; lookup.begin < lookup.end && !joined_.decided(); ++lookup.begin) {
      if (meter_.IsFull(*batch)) return absl::OkStatus();
      RETURN_IF_ERROR(joined_.Show(found_.row(lookup.begin), batch).status());
    }
  }
  in_row_ = false;
  ++next_left_;
  joined_.End(batch);
  return absl::OkStatus();
}

}  // namespace

CursorPtr OpenStep(const LookupJoinPlan& node, ExecutionContext* context) {
  return std::make_unique<LookupJoinCursor>(&node, context);
}

}  // namespace sql
