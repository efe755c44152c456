#include "sql/engine/exec/scan/bucket_merge.h"

#include <algorithm>
#include <iterator>
#include <utility>

#include "sql/engine/catalog/layout/buckets.h"
#include "sql/engine/exec/spill/batch_meter.h"
#include "sql/engine/rows/bucket_keys.h"

namespace sql {

BucketMerge::BucketMerge(const ScanPlan& plan, std::vector<txn::KeyRange> ranges)
    : buckets_(BucketsOf(*plan.index)),
      columns_start_(StartOfColumns(*plan.table, *plan.index)),
      backward_(plan.backward) {
  streams_.reserve(ranges.size());
  for (txn::KeyRange& range : ranges) {
    streams_.push_back({.unread = std::move(range)});
    Enter(streams_.size() - 1);
  }
}

// --- Order ---

absl::string_view BucketMerge::HeadOf(size_t stream) const {
  const Stream& of = streams_[stream];
  if (!of.entries.empty()) return ColumnsOf(of.entries[of.next].key);
  return ColumnsOf(backward_ ? of.unread.end : of.unread.start);
}

void BucketMerge::Enter(size_t stream) {
  const bool has_entries = !streams_[stream].entries.empty();
  if (!has_entries && streams_[stream].unread.empty()) return;
  std::vector<size_t>& heap = has_entries ? ready_ : drained_;
  heap.push_back(stream);
  std::ranges::push_heap(heap,
                         [this](size_t a, size_t b) { return Precedes(HeadOf(b), HeadOf(a)); });
}

size_t BucketMerge::PopFirst(std::vector<size_t>* heap) const {
  std::ranges::pop_heap(*heap,
                        [this](size_t a, size_t b) { return Precedes(HeadOf(b), HeadOf(a)); });
  const size_t stream = heap->back();
  heap->pop_back();
  return stream;
}

bool BucketMerge::must_read() const {
  if (drained_.empty()) return false;
  return ready_.empty() || Precedes(HeadOf(drained_.front()), HeadOf(ready_.front()));
}

std::vector<txn::ScannedRow> BucketMerge::Take(size_t rows_max) {
  std::vector<txn::ScannedRow> taken;
  for (size_t bytes = 0;
       taken.size() < rows_max && bytes < kBatchBytes && !ready_.empty() && !must_read();) {
    const size_t first = PopFirst(&ready_);
    Stream& stream = streams_[first];
    taken.push_back(std::move(stream.entries[stream.next++]));
    bytes += taken.back().key.size() + taken.back().value.size();
    if (stream.next == stream.entries.size()) stream = {.unread = std::move(stream.unread)};
    Enter(first);
  }
  return taken;
}

// --- Reads ---

std::vector<txn::ScanQuery> BucketMerge::NextQueries(size_t rows_max) {
  // A scan that will not stop soon reads the later ranges of a list along with the first.
  constexpr size_t kRangesOfLongRead = 64;
  const bool is_long = rows_max >= kBatchRows;
  const size_t width = is_long ? std::max(buckets_, kRangesOfLongRead) : buckets_;
  std::vector<size_t> streams = {PopFirst(&drained_)};
  while (!drained_.empty() && streams.size() + ready_.size() < width)
    streams.push_back(PopFirst(&drained_));
  const size_t bytes_max = kBatchBytes / (streams.size() + ready_.size());
  // The buckets run low at about the same time, so one request serves them all.
  for (const size_t other : ready_) {
    const Stream& stream = streams_[other];
    const bool runs_low = 2 * stream.next > stream.entries.size();
    if (is_long && runs_low && !stream.unread.empty()) streams.push_back(other);
  }
  for (const size_t stream : streams) {
    asked_.push_back({.stream = stream,
                      .query = {.range = streams_[stream].unread,
                                .backward = backward_,
                                .rows_max = rows_max,
                                .bytes_max = bytes_max}});
  }
  return AskedQueries();
}

std::vector<txn::ScanQuery> BucketMerge::Narrow(const std::vector<txn::ScanPage>& seen,
                                                size_t rows) {
  std::vector<absl::string_view> found;
  for (const txn::ScanPage& page : seen) {
    for (const txn::ScannedRow& entry : page.rows) found.push_back(ColumnsOf(entry.key));
  }
  if (found.size() < rows) return AskedQueries();
  std::ranges::sort(found,
                    [this](absl::string_view a, absl::string_view b) { return Precedes(a, b); });
  const absl::string_view last = found[rows - 1];
  for (Asked& asked : std::exchange(asked_, {})) {
    txn::KeyRange& range = asked.query.range;
    const txn::Key edge = range.start.substr(0, columns_start_).append(last.data(), last.size());
    if (backward_) {
      range.start = std::max(range.start, edge);
    } else {
      range.end = std::min(range.end, storage::KeyAfter(edge));
    }
    if (!range.empty()) {
      asked_.push_back(std::move(asked));
    } else if (streams_[asked.stream].entries.empty()) {
      Enter(asked.stream);
    }
  }
  return AskedQueries();
}

std::vector<txn::ScanQuery> BucketMerge::AskedQueries() const {
  std::vector<txn::ScanQuery> queries;
  queries.reserve(asked_.size());
  for (const Asked& asked : asked_) queries.push_back(asked.query);
  return queries;
}

void BucketMerge::Add(std::vector<txn::ScanPage> pages) {
  for (size_t i = 0; i < pages.size(); ++i) {
    txn::ScanPage& page = pages[i];
    const txn::KeyRange& read = asked_[i].query.range;
    Stream& stream = streams_[asked_[i].stream];
    if (backward_) {
      stream.unread.end = page.rest ? page.rest->end : read.start;
    } else {
      stream.unread.start = page.rest ? page.rest->start : read.end;
    }
    // A stream with entries keeps its head, and so its place in `ready_`.
    const bool was_drained = stream.entries.empty();
    const auto taken = static_cast<ptrdiff_t>(std::exchange(stream.next, 0));
    stream.entries.erase(stream.entries.begin(), stream.entries.begin() + taken);
    std::ranges::move(page.rows, std::back_inserter(stream.entries));
    if (was_drained) Enter(asked_[i].stream);
  }
  asked_.clear();
}

void SortAcrossBuckets(const ScanPlan& plan, std::vector<txn::Key>* keys) {
  const size_t start = StartOfColumns(*plan.table, *plan.index);
  std::ranges::sort(*keys, {},
                    [start](const txn::Key& key) { return absl::string_view(key).substr(start); });
}

}  // namespace sql
