// BucketMerge: puts the entries of an index with buckets back into the order of its columns.
//
//   while (!merge.done()) {
//     if (merge.must_read()) merge.Add(co_await ScanEach(merge.NextQueries(rows)));
//     Use(merge.Take(rows));
//   }
//
// Each range lies in one bucket, and is sorted. An entry is given out once no unread part of
// another range can have one before it. Keys are compared without their buckets, so the merge
// decodes nothing, and comes before the rows of a secondary index are fetched.
//
// Memory:      the pages of one read have about kBatchBytes together, or one entry each. The merge
//              holds those of about three reads.
// Errors:      after a failed read, the position is lost.
// Owner:       a scan, on its loop. No method suspends.
#ifndef SQL_ENGINE_EXEC_SCAN_BUCKET_MERGE_H_
#define SQL_ENGINE_EXEC_SCAN_BUCKET_MERGE_H_

#include <cstddef>
#include <vector>

#include "absl/strings/string_view.h"
#include "sql/engine/plan/trees/plan.h"
#include "txn/kernel/rows.h"

namespace sql {

class BucketMerge {
 public:
  // `ranges` are disjoint, and both bounds of each start with its bucket.
  BucketMerge(const ScanPlan& plan, std::vector<txn::KeyRange> ranges);

  bool done() const { return ready_.empty() && drained_.empty(); }
  // Whether the next entry may be one that has not been read.
  bool must_read() const;

  // Returns the queries for pages of the ranges that come next. Their pages must go to Add().
  std::vector<txn::ScanQuery> NextQueries(size_t rows_max);
  // Replaces those queries by ones that end with the first `rows` entries of all pages in `seen`.
  // These come from a read without locks, so that a read with locks need not take more.
  std::vector<txn::ScanQuery> Narrow(const std::vector<txn::ScanPage>& seen, size_t rows);
  void Add(std::vector<txn::ScanPage> pages);

  // Returns the next entries, until it must read.
  std::vector<txn::ScannedRow> Take(size_t rows_max);

 private:
  struct Stream {
    txn::KeyRange unread;
    std::vector<txn::ScannedRow> entries = {};
    size_t next = 0;  // A position in `entries`.
  };
  struct Asked {
    size_t stream = 0;
    txn::ScanQuery query;
  };

  absl::string_view ColumnsOf(absl::string_view key) const { return key.substr(columns_start_); }
  bool Precedes(absl::string_view a, absl::string_view b) const {
    return backward_ ? a > b : a < b;
  }
  // Returns the columns of the stream's next entry, or else the bound of its unread part.
  absl::string_view HeadOf(size_t stream) const;
  // Puts a stream into the heap that suits it, unless it has ended.
  void Enter(size_t stream);
  size_t PopFirst(std::vector<size_t>* heap) const;
  std::vector<txn::ScanQuery> AskedQueries() const;

  const size_t buckets_;
  const size_t columns_start_;
  const bool backward_;
  std::vector<Stream> streams_;
  // These two are heaps of positions in `streams_`, by HeadOf().
  std::vector<size_t> ready_;    // They have entries at hand.
  std::vector<size_t> drained_;  // They have none, and are not in `asked_`.
  std::vector<Asked> asked_;
};

// Sorts whole keys of the plan's index as if it had no buckets, in ascending order.
void SortAcrossBuckets(const ScanPlan& plan, std::vector<txn::Key>* keys);

}  // namespace sql

#endif  // SQL_ENGINE_EXEC_SCAN_BUCKET_MERGE_H_
