// Lookup join: finds the right rows through an index, for a group of left rows at once. All single
// keys are read in one call, and adjacent ranges are merged into one scan.
#include <algorithm>
#include <iterator>
#include <utility>

#include "runtime/status_macros.h"
#include "sql/exec/joined_rows.h"
#include "sql/exec/scan/index_reader.h"
#include "sql/exec/scan/scan_hints.h"
#include "sql/exec/spill/batch_meter.h"
#include "sql/exec/spill/row_store.h"
#include "sql/exec/step.h"
#include "sql/types/internal_error.h"

namespace sql {

using runtime::Task;

namespace {

constexpr size_t kScansAtOnce = 32;
constexpr size_t kScansWhileSpilling = 4;  // Each may return a megabyte.

// The right rows found for a group of left rows. They can spill, so their keys are not kept.
// Instead, the bounds of all lookups divide the keys into numbered segments.
class FoundRows {
 public:
  // The rows at positions [begin, end), which are in key order and belong to one segment.
  struct Run {
    size_t segment = 0;
    size_t begin = 0;
    size_t end = 0;
  };

  explicit FoundRows(const ExecutionContext* context) : rows_(context->memory) {}

  // Drops all rows. The bytes of `bounds` must stay valid until the next call.
  void Reset(std::vector<absl::string_view> bounds) {
    bounds_ = std::move(bounds);
    std::ranges::sort(bounds_);
    runs_.clear();
    rows_.Clear();
    reader_.Reset();
  }
  // The rows of each segment must be added in key order.
  absl::Status Add(IndexReader::Found found) {
    for (size_t i = 0; i < found.rows.size(); ++i) {
      const size_t segment = SegmentOf(found.keys[i]);
      if (runs_.empty() || runs_.back().segment != segment) runs_.push_back({segment, size()});
      RETURN_IF_ERROR(rows_.Add(std::move(found.rows[i])));
      runs_.back().end = size();
    }
    return absl::OkStatus();
  }
  // Call after the last Add().
  void Sort() {
    std::ranges::sort(runs_, {}, [](const Run& run) { return std::pair(run.segment, run.begin); });
  }

  size_t size() const { return rows_.size(); }
  bool spilled() const { return rows_.spilled(); }
  // The result is valid until the next call.
  absl::StatusOr<const Row*> At(size_t position) { return reader_.Get(position); }
  // Returns the rows of a range whose ends are among the bounds.
  absl::Span<const Run> RunsIn(const txn::KeyRange& range) const {
    const size_t first = FirstRunFrom(range.start);
    const size_t end = range.end.empty() ? runs_.size() : FirstRunFrom(range.end);
    return absl::MakeConstSpan(runs_).subspan(first, std::max(first, end) - first);
  }

 private:
  size_t SegmentOf(absl::string_view key) const {
    return std::ranges::upper_bound(bounds_, key) - bounds_.begin();
  }
  size_t FirstRunFrom(absl::string_view bound) const {
    return std::ranges::lower_bound(runs_, SegmentOf(bound), {}, &Run::segment) - runs_.begin();
  }

  std::vector<absl::string_view> bounds_;
  std::vector<Run> runs_;
  RowStore rows_;
  RowStore::Reader reader_{&rows_};
};

class LookupJoinCursor final : public Cursor {
 public:
  LookupJoinCursor(const LookupJoinPlan* plan, ExecutionContext* context)
      : left_(OpenPlan(*plan->left, context)),
        left_width_(plan->left->output.size()),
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
      if (joined_.waits()) co_await joined_.Wait();
    }
    co_return batch;
  }
  void Expect(size_t rows) override { left_->Expect(rows); }
  void ExpectMatches(const JoinFilter& filter) override {
    if (filter.slot < left_width_) left_->ExpectMatches(filter);
  }

 private:
  // A key range of one left row, and the matches that remain to be joined.
  struct Lookup {
    size_t left = 0;
    txn::KeyRange range;
    absl::Span<const FoundRows::Run> runs = {};
    size_t joined = 0;  // The number of rows of the first run that are done.
  };

  Task<absl::Status> NextGroup();
  void ResetFound();
  Task<absl::Status> LookUpPoints();
  Task<absl::Status> LookUpRanges();
  Task<absl::Status> AddRemaining();
  absl::Status Join(Batch* batch);

  const CursorPtr left_;
  const size_t left_width_;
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
  found_.Reset({});
  if (next_left_ == group_end_) co_return absl::OkStatus();
  CO_RETURN_IF_ERROR(co_await (reader_.spans().are_points() ? LookUpPoints() : LookUpRanges()));
  found_.Sort();
  for (Lookup& lookup : lookups_) lookup.runs = found_.RunsIn(lookup.range);
  // Adapt the group size so that a group's matches fill only a few batches.
  if (found_.size() > 8 * kBatchRows || found_.spilled()) {
    group_rows_ = std::max<size_t>(1, group_rows_ / 8);
  } else if (found_.size() < kBatchRows) {
    group_rows_ = std::min(kBatchRows, 2 * group_rows_);
  }
  co_return absl::OkStatus();
}

void LookupJoinCursor::ResetFound() {
  std::vector<absl::string_view> bounds;
  bounds.reserve(2 * lookups_.size());
  for (const Lookup& lookup : lookups_) {
    bounds.emplace_back(lookup.range.start);
    bounds.emplace_back(lookup.range.end);
  }
  found_.Reset(std::move(bounds));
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
  ResetFound();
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
  ResetFound();
  Unite(&all);
  // Use the ranges as a stack, onto which their unread parts are pushed back.
  std::reverse(all.begin(), all.end());
  while (!all.empty()) {
    const auto first =
        all.end() - static_cast<ptrdiff_t>(std::min(
                        all.size(), found_.spilled() ? kScansWhileSpilling : kScansAtOnce));
    std::vector<txn::KeyRange> some(std::make_move_iterator(first),
                                    std::make_move_iterator(all.end()));
    all.erase(first, all.end());
    CO_ASSIGN_OR_RETURN(IndexReader::Page page,
                        co_await reader_.Scan(std::move(some), false, kBatchRows));
    std::move(page.rest.begin(), page.rest.end(), std::back_inserter(all));
    CO_RETURN_IF_ERROR(found_.Add(std::move(page.found)));
    if (reader_.has_more()) CO_RETURN_IF_ERROR(co_await AddRemaining());
  }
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
    while (!lookup.runs.empty() && !joined_.decided()) {
      if (meter_.IsFull(*batch)) return absl::OkStatus();
      const FoundRows::Run& run = lookup.runs.front();
      ASSIGN_OR_RETURN(const Row* const right, found_.At(run.begin + lookup.joined));
      RETURN_IF_ERROR(joined_.Show(*right, batch).status());
      if (joined_.waits()) return absl::OkStatus();
      if (run.begin + ++lookup.joined < run.end) continue;
      lookup.runs.remove_prefix(1);
      lookup.joined = 0;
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
