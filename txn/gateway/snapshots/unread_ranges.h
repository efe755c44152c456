// UnreadRanges: the position of a read of many ranges, of which one call fetches a page each.
//
//   UnreadRanges unread(std::move(ranges));
//   while (!unread.done()) {
//     CO_ASSIGN_OR_RETURN(auto pages, co_await source->ScanEach(unread.NextQueries(256, 64)));
//     for (ScanPage& page : pages) Use(unread.Advance(&page), page.rows);
//   }
//
// It complements range_reader.h for the callers that must know the range of each page, or that
// give a range up early. Statements read a row or two this way, so it has no task of its own, and
// allocates only the queries.
//
// Errors:      after a failed read, the position is lost.
// Concurrency: one loop. No method suspends.
#ifndef TXN_GATEWAY_SNAPSHOTS_UNREAD_RANGES_H_
#define TXN_GATEWAY_SNAPSHOTS_UNREAD_RANGES_H_

#include <algorithm>
#include <cstddef>
#include <utility>
#include <vector>

#include "txn/kernel/rows.h"

namespace txn {

class UnreadRanges {
 public:
  UnreadRanges() = default;
  // A range is known by its index in `ranges`. The ranges may overlap.
  explicit UnreadRanges(std::vector<KeyRange> ranges) : ranges_(std::move(ranges)) {
    first_ = FindUnread(0);
  }

  bool done() const { return first_ == ranges_.size(); }
  // The index of the first range that has not been read to its end.
  size_t first() const { return first_; }
  // The unread part of each range. It is empty for a range that is finished.
  const std::vector<KeyRange>& parts() const { return ranges_; }

  // Returns the queries for the next pages of the first `ranges_max` unread ranges. Each page must
  // then go to Advance(), in the same order.
  std::vector<ScanQuery> NextQueries(size_t ranges_max, size_t rows_max, bool backward = false) {
    std::vector<ScanQuery> queries;
    queries.reserve(std::min(ranges_max, ranges_.size() - first_));
    for (size_t i = first_; queries.size() < ranges_max && i < ranges_.size();
         i = FindUnread(i + 1)) {
      // What stays behind has all keys, so the range still counts as unread.
      queries.push_back(
          {.range = std::exchange(ranges_[i], {}), .backward = backward, .rows_max = rows_max});
    }
    awaited_ = first_;
    return queries;
  }

  // Moves the position behind a page, and returns the index of the page's range.
  size_t Advance(ScanPage* page) {
    const size_t index = std::exchange(awaited_, FindUnread(awaited_ + 1));
    if (page->rest) {
      ranges_[index] = *std::move(page->rest);
    } else {
      Finish(index);
    }
    return index;
  }

  // Leaves out the rest of a range whose last page has gone to Advance().
  void Finish(size_t index) {
    ranges_[index] = {"-", "-"};
    first_ = FindUnread(first_);
  }

 private:
  size_t FindUnread(size_t from) const {
    while (from < ranges_.size() && ranges_[from].empty()) ++from;
    return from;
  }

  std::vector<KeyRange> ranges_;
  size_t first_ = 0;
  size_t awaited_ = 0;  // The range of the next page.
};

}  // namespace txn

#endif  // TXN_GATEWAY_SNAPSHOTS_UNREAD_RANGES_H_
