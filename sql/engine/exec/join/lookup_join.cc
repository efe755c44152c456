// Lookup join: finds the right rows through an index, for a group of left rows at once. All single
// keys are read in one call, and adjacent ranges are merged into one scan. If the left rows are far
// more than planned, a hash join takes over the rest.
#include <algorithm>
#include <iterator>
#include <map>
#include <optional>
#include <utility>

#include "runtime/base/status_macros.h"
#include "sql/engine/exec/join/hash_join.h"
#include "sql/engine/exec/join/resumed_cursor.h"
#include "sql/engine/exec/joined_rows.h"
#include "sql/engine/exec/open_partitions.h"
#include "sql/engine/exec/pacing.h"
#include "sql/engine/exec/read_ahead.h"
#include "sql/engine/exec/scan/index_reader.h"
#include "sql/engine/exec/scan/partition_reader.h"
#include "sql/engine/exec/scan/scan_hints.h"
#include "sql/engine/exec/spill/batch_meter.h"
#include "sql/engine/exec/spill/kept_buffer.h"
#include "sql/engine/exec/spill/row_store.h"
#include "sql/engine/exec/step.h"
#include "sql/engine/exec/usage_tally.h"
#include "sql/engine/types/internal_error.h"

namespace sql {

using runtime::Task;

namespace {

constexpr size_t kScansAtOnce = 32;
constexpr size_t kGroupLookupsMax = 64 * kBatchRows;  // A row may be looked up in all partitions.
constexpr size_t kScansWhileSpilling = 4;             // Each may return a megabyte.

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
  // Drops all rows, and keeps little memory.
  void Rewind() {
    ClearBuffer(&bounds_);
    ClearBuffer(&runs_);
    rows_.Rewind();
    reader_.Rewind();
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
      : plan_(*plan),
        left_(OpenPlan(*plan->left, context)),
        left_width_(plan->left->output.size()),
        right_(plan->right),
        context_(*context),
        found_(context),
        joined_(plan->kind, plan->condition.get(), plan->left->output.size(),
                plan->right.columns.size(), context) {
    run_.meter = JoinMeter(plan_.condition, left_.get());
  }

  Task<absl::StatusOr<Batch>> Next() override {
    Batch batch;
    while (run_.hashed == nullptr && !run_.meter.IsFull(batch)) {
      if (!run_.in_row && run_.next_left == run_.group_end) {
        // Return the rows at hand before reading more.
        if (!batch.empty()) break;
        CO_RETURN_IF_ERROR(co_await NextGroup());
        if (run_.next_left == run_.group_end) break;
      }
      CO_RETURN_IF_ERROR(Join(&batch));
      if (joined_.waits()) co_await joined_.Wait();
    }
    if (run_.hashed == nullptr) co_return batch;
    CO_ASSIGN_OR_RETURN(batch, co_await run_.hashed->Next());
    for (Row& row : batch) row.resize(joined_.width());
    co_return batch;
  }
  bool TakeHints(const CursorHints& hints) override {
    CursorHints passed = hints.Pace();
    if (hints.matches != nullptr && hints.matches->slot < left_width_)
      passed.matches = hints.matches;
    const bool left_alternates = left_->Hint(passed);
    return hints.alternate && run_.meter.Alternate(left_alternates);
  }
  bool Rewind() override;

 private:
  // A key range of one left row, and the matches that remain to be joined.
  struct Lookup {
    size_t left = 0;
    txn::KeyRange range;
    absl::Span<const FoundRows::Run> runs = {};
    size_t joined = 0;  // The number of rows of the first run that are done.
  };

  // The right table or one of its partitions, and what the current group must read there.
  struct Source {
    Source(const ScanPlan* plan, ExecutionContext* context) : scan(*plan), reader(plan, context) {}

    const ScanPlan& scan;
    IndexReader reader;
    std::optional<LeafRows> conversion;
    std::vector<txn::Key> keys;
    std::vector<txn::KeyRange> ranges;
  };

  Task<absl::Status> NextGroup();
  absl::Status ChooseGroup();
  absl::Status AddLookups(size_t left);
  absl::Status AddLookups(size_t left, Source* source);
  void ResetFound();
  Task<absl::Status> LookUpGroup();
  // Sorts the keys or ranges, and leaves each only once.
  void PutInOrder(Source* source) const;
  Task<absl::Status> LookUp(Source* source);
  Task<absl::Status> Rehearse(const Source* source, ExecutionContext* context) const;
  Task<absl::Status> LookUpPoints(Source* source);
  Task<absl::Status> LookUpRanges(Source* source);
  Task<absl::Status> LookUpFirstRows(Source* source);
  absl::Status AddFound(const Source& source, IndexReader::Found found);
  Task<absl::Status> AddRemaining(Source* source);
  absl::Status Join(Batch* batch);

  const LookupJoinPlan& plan_;
  const CursorPtr left_;
  const size_t left_width_;
  const ScanPlan& right_;
  ExecutionContext& context_;

  // Rewind() empties these, and keeps their memory for the next run.
  std::map<size_t, Source> sources_;  // By leaf.
  FoundRows found_;
  JoinedRows joined_;
  Batch left_rows_;
  std::vector<Lookup> lookups_;  // The current group's lookups, ordered by left row.

  struct RunState {
    JoinMeter meter;
    CursorPtr hashed;  // Set once the hash join has taken over.
    size_t left_rows_seen = 0;
    size_t next_left = 0;
    // Left rows before this position have been looked up.
    size_t group_end = 0;
    // The number of left rows per group. It shrinks when each has many matches.
    size_t group_rows = kBatchRows;
    size_t next_lookup = 0;
    bool in_row = false;  // The current left row is only partly joined.
  } run_;
};

bool LookupJoinCursor::Rewind() {
  run_ = {};
  // Each run opens the partitions that it needs.
  if (right_.partitions != nullptr || !left_->Rewind()) return false;
  for (auto& [leaf, source] : sources_) {
    source.reader.Rewind();
    ClearBuffer(&source.keys);
    ClearBuffer(&source.ranges);
  }
  run_.meter = JoinMeter(plan_.condition, left_.get());
  found_.Rewind();
  joined_.Rewind();
  ClearBuffer(&left_rows_);
  ClearBuffer(&lookups_);
  return true;
}

Task<absl::Status> LookupJoinCursor::NextGroup() {
  if (run_.next_left == left_rows_.size()) {
    CO_ASSIGN_OR_RETURN(left_rows_, co_await left_->Next());
    run_.next_left = 0;
    run_.left_rows_seen += left_rows_.size();
    if (plan_.hashed != nullptr && run_.left_rows_seen - left_rows_.size() >= plan_.hashed_after &&
        !left_rows_.empty()) {
      CO_RETURN_IF_ERROR(Guarded([&] {
        run_.hashed = OpenHashJoin(
            {.plan = std::get<HashJoinPlan>(plan_.hashed->node)}, &context_,
            std::make_unique<ResumedCursor>(std::exchange(left_rows_, {}), left_.get()));
        if (run_.meter.alternates()) run_.hashed->Hint({.alternate = true});
      }));
    }
  }
  const MeasuredWork work(&context_, plan_.right_step);
  lookups_.clear();
  run_.next_lookup = 0;
  CO_RETURN_IF_ERROR(Guarded([&] { return ChooseGroup(); }));
  ResetFound();
  if (run_.next_left == run_.group_end) co_return absl::OkStatus();
  CO_RETURN_IF_ERROR(co_await LookUpGroup());
  found_.Sort();
  CountFigure(context_, &StepFigures::loops, run_.group_end - run_.next_left);
  CountFigure(context_, &StepFigures::rows, found_.size());
  for (Lookup& lookup : lookups_) lookup.runs = found_.RunsIn(lookup.range);
  // Adapt the group size so that a group's matches fill only a few batches.
  if (found_.size() > 8 * kBatchRows || found_.spilled()) {
    run_.group_rows = std::max<size_t>(1, run_.group_rows / 8);
  } else if (found_.size() < kBatchRows) {
    run_.group_rows = std::min(kBatchRows, 2 * run_.group_rows);
  }
  co_return absl::OkStatus();
}

Task<absl::Status> LookupJoinCursor::LookUpGroup() {
  std::vector<Source*> asked;
  std::vector<const Table*> tables;
  for (auto& [leaf, source] : sources_) {
    if (source.keys.empty() && source.ranges.empty()) continue;
    PutInOrder(&source);
    asked.push_back(&source);
    if (right_.lock == RowLock::kPlain) tables.push_back(source.scan.table);
  }
  const std::unique_ptr<ReadAhead> ahead = ReadAhead::OfPartitions(
      &context_, right_.table, tables,
      [&](size_t item, ExecutionContext* in) { return Rehearse(asked[item], in); });
  for (size_t i = 0; i < asked.size(); ++i) {
    Task<absl::Status> read = LookUp(asked[i]);
    if (ahead != nullptr) read = ahead->Run(i, asked.size(), std::move(read));
    CO_RETURN_IF_ERROR(co_await std::move(read));
  }
  co_return absl::OkStatus();
}

void LookupJoinCursor::PutInOrder(Source* source) const {
  std::vector<txn::Key>& keys = source->keys;
  std::sort(keys.begin(), keys.end());
  keys.erase(std::unique(keys.begin(), keys.end()), keys.end());
  std::vector<txn::KeyRange>& ranges = source->ranges;
  if (right_.limit == nullptr) return Unite(&ranges);
  std::ranges::sort(ranges, {}, &txn::KeyRange::start);
  ranges.erase(std::unique(ranges.begin(), ranges.end()), ranges.end());
}

// A source has keys or ranges, never both.
Task<absl::Status> LookupJoinCursor::LookUp(Source* source) {
  if (!source->keys.empty()) return LookUpPoints(source);
  return right_.limit != nullptr ? LookUpFirstRows(source) : LookUpRanges(source);
}

// Makes the first read of LookUp().
Task<absl::Status> LookupJoinCursor::Rehearse(const Source* source,
                                              ExecutionContext* context) const {
  IndexReader reader(&source->scan, context);
  if (!source->keys.empty()) co_return (co_await reader.Get(source->keys)).status();
  std::vector<txn::KeyRange> ranges = source->ranges;
  ranges.resize(std::min(ranges.size(), kScansAtOnce));
  const size_t page_rows = right_.limit != nullptr ? 1 : kBatchRows;
  txn::UnreadRanges unread(std::move(ranges));
  co_return (co_await reader.Scan(&unread, kScansAtOnce, page_rows)).status();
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

absl::Status LookupJoinCursor::ChooseGroup() {
  const size_t end = std::min(left_rows_.size(), run_.next_left + run_.group_rows);
  for (run_.group_end = run_.next_left; run_.group_end < end && lookups_.size() < kGroupLookupsMax;)
    RETURN_IF_ERROR(AddLookups(run_.group_end++));
  return absl::OkStatus();
}

absl::Status LookupJoinCursor::AddLookups(size_t left) {
  if (right_.partitions == nullptr)
    return AddLookups(left, &sources_.try_emplace(0, &right_, &context_).first->second);
  Row joined(right_.table->columns.size());
  joined.insert(joined.end(), left_rows_[left].begin(), left_rows_[left].end());
  for (const size_t leaf : right_.partitions->Leaves(On(&context_, &joined))) {
    auto source = sources_.find(leaf);
    if (source == sources_.end()) {
      ASSIGN_OR_RETURN(const LeafScan* const scan, right_.partitions->PlanOf(right_, leaf));
      if (context_.partitions != nullptr)
        RETURN_IF_ERROR(context_.partitions->AddToRead(*scan->table));
      source = sources_.try_emplace(leaf, &std::get<ScanPlan>(scan->plan->node), &context_).first;
      source->second.conversion.emplace(&right_, scan, context_.catalog);
    }
    RETURN_IF_ERROR(AddLookups(left, &source->second));
  }
  return absl::OkStatus();
}

absl::Status LookupJoinCursor::AddLookups(size_t left, Source* source) {
  const KeySpans& spans = source->reader.spans();
  const Evaluation in = On(&context_, &left_rows_[left]);
  if (spans.are_points()) {
    std::vector<txn::Key>& keys = source->keys;
    const ptrdiff_t before = std::ssize(keys);
    RETURN_IF_ERROR(spans.AddPoints(in, &keys));
    std::sort(keys.begin() + before, keys.end());
    keys.erase(std::unique(keys.begin() + before, keys.end()), keys.end());
    for (auto key = keys.begin() + before; key != keys.end(); ++key)
      lookups_.push_back({.left = left, .range = {*key, storage::KeyAfter(*key)}});
    return absl::OkStatus();
  }
  std::vector<txn::KeyRange> ranges;
  RETURN_IF_ERROR(spans.AddRanges(in, &ranges));
  Unite(&ranges);
  for (txn::KeyRange& range : ranges) {
    source->ranges.push_back(range);
    lookups_.push_back({.left = left, .range = std::move(range)});
  }
  return absl::OkStatus();
}

Task<absl::Status> LookupJoinCursor::LookUpPoints(Source* source) {
  std::vector<txn::Key> keys = std::exchange(source->keys, {});
  CountScans(context_.links.usage, source->scan, keys.size());
  CO_ASSIGN_OR_RETURN(IndexReader::Found found, co_await source->reader.Get(std::move(keys)));
  CO_RETURN_IF_ERROR(AddFound(*source, std::move(found)));
  if (source->reader.has_more()) CO_RETURN_IF_ERROR(co_await AddRemaining(source));
  co_return absl::OkStatus();
}

Task<absl::Status> LookupJoinCursor::LookUpRanges(Source* source) {
  CountScans(context_.links.usage, source->scan, source->ranges.size());
  txn::UnreadRanges unread(std::exchange(source->ranges, {}));
  while (!unread.done()) {
    const size_t at_once = found_.spilled() ? kScansWhileSpilling : kScansAtOnce;
    CO_ASSIGN_OR_RETURN(IndexReader::Found found,
                        co_await source->reader.Scan(&unread, at_once, kBatchRows));
    CO_RETURN_IF_ERROR(AddFound(*source, std::move(found)));
    if (source->reader.has_more()) CO_RETURN_IF_ERROR(co_await AddRemaining(source));
  }
  co_return absl::OkStatus();
}

// Reads each range, in growing pages, until it has a row. The ranges are equal or disjoint.
Task<absl::Status> LookupJoinCursor::LookUpFirstRows(Source* source) {
  std::vector<txn::KeyRange> open = std::exchange(source->ranges, {});
  CountScans(context_.links.usage, source->scan, open.size());
  for (size_t page_rows = 1; !open.empty(); page_rows = std::min(8 * page_rows, kBatchRows)) {
    const std::vector<txn::KeyRange> all = std::exchange(open, {});
    for (size_t first = 0; first < all.size(); first += kScansAtOnce) {
      const absl::Span<const txn::KeyRange> some =
          absl::MakeConstSpan(all).subspan(first, kScansAtOnce);
      txn::UnreadRanges unread(std::vector<txn::KeyRange>(some.begin(), some.end()));
      CO_ASSIGN_OR_RETURN(IndexReader::Found found,
                          co_await source->reader.Scan(&unread, kScansAtOnce, page_rows));
      for (size_t i = unread.first(); i < some.size(); ++i) {
        const auto is_within = [&](const txn::Key& key) { return some[i].Contains(key); };
        const txn::KeyRange& rest = unread.parts()[i];
        if (!rest.empty() && std::ranges::none_of(found.keys, is_within)) open.push_back(rest);
      }
      CO_RETURN_IF_ERROR(AddFound(*source, std::move(found)));
      if (source->reader.has_more()) CO_RETURN_IF_ERROR(co_await AddRemaining(source));
    }
  }
  co_return absl::OkStatus();
}

absl::Status LookupJoinCursor::AddFound(const Source& source, IndexReader::Found found) {
  if (source.conversion) source.conversion->Convert(&found.rows);
  return found_.Add(std::move(found));
}

Task<absl::Status> LookupJoinCursor::AddRemaining(Source* source) {
  while (source->reader.has_more()) {
    CO_ASSIGN_OR_RETURN(IndexReader::Found found, co_await source->reader.More());
    CO_RETURN_IF_ERROR(AddFound(*source, std::move(found)));
  }
  co_return absl::OkStatus();
}

absl::Status LookupJoinCursor::Join(Batch* batch) {
  if (!run_.in_row) {
    joined_.Begin(std::move(left_rows_[run_.next_left]));
    run_.in_row = true;
  }
  for (; run_.next_lookup < lookups_.size() && lookups_[run_.next_lookup].left == run_.next_left;
       ++run_.next_lookup) {
    Lookup& lookup = lookups_[run_.next_lookup];
    while (!lookup.runs.empty() && !joined_.decided()) {
      if (run_.meter.IsFull(*batch)) return absl::OkStatus();
      const FoundRows::Run& run = lookup.runs.front();
      ASSIGN_OR_RETURN(const Row* const right, found_.At(run.begin + lookup.joined));
      RETURN_IF_ERROR(joined_.Show(*right, batch).status());
      if (joined_.waits()) return absl::OkStatus();
      if (run.begin + ++lookup.joined < run.end) continue;
      lookup.runs.remove_prefix(1);
      lookup.joined = 0;
    }
  }
  run_.in_row = false;
  ++run_.next_left;
  joined_.End(batch);
  return absl::OkStatus();
}

}  // namespace

CursorPtr OpenStep(const LookupJoinPlan& node, ExecutionContext* context) {
  return std::make_unique<LookupJoinCursor>(&node, context);
}

}  // namespace sql
