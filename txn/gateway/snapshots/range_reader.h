// RangeReader and VersionReader: read the rows or the versions of key ranges, page after page.
//
//   RangeReader rows(snapshot, {.range = range});       // or (transaction, query, lock)
//   while (!rows.done()) {
//     CO_ASSIGN_OR_RETURN(const std::vector<ScannedRow> page, co_await rows.Next());
//   }
//   CO_ASSIGN_OR_RETURN(const auto all, co_await ReadAllRows(snapshot, range));
//
// The query gives the direction and the size of a page. A page may be empty before the end.
//
// Bounds:      a parallel reader reads fewer pages at once while their output is large, so it holds
//              a few megabytes. Nothing runs between two calls.
// Errors:      those of the source. They leave the position as it is.
// Concurrency: the loop of the source, which must outlive the reader. One call at a time.
#ifndef TXN_GATEWAY_SNAPSHOTS_RANGE_READER_H_
#define TXN_GATEWAY_SNAPSHOTS_RANGE_READER_H_

#include <cstddef>
#include <cstdint>
#include <functional>
#include <limits>
#include <list>
#include <optional>
#include <type_traits>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "runtime/tasks/task.h"
#include "storage/store/scans/version_scan.h"
#include "txn/kernel/rows.h"

namespace txn {

class Gateway;
class ReadOnly;
class ShardMap;

template <typename Query, typename Page, typename Item>
class PagedReader {
 public:
  using Items = std::vector<Item>;
  using ReadPage = std::function<runtime::Task<absl::StatusOr<Page>>(Query)>;
  // Returns one page for each query.
  using ReadPages =
      std::function<runtime::Task<absl::StatusOr<std::vector<Page>>>(std::vector<Query>)>;

  struct Parallel {
    ReadPages read;
    // If false, only the pages of each query come in order.
    bool in_order = true;
    size_t pages_max = 8;  // At once.
    // If set, the pages after the first have this number of rows, and a single range is read in
    // parallel too, with GuessPageEnds(). Its pages then keep their order only with `in_order`.
    size_t later_rows = 0;
  };

  // Reads one page at a time with `source->Scan(query, lock...)`, or with its ScanVersions().
  template <typename Source, typename... Lock>
    requires std::is_class_v<Source>
  PagedReader(Source* source, Query query, Lock... lock)
      : PagedReader(ReadPage([source, lock...](Query next) {
                      if constexpr (std::is_same_v<Query, ScanQuery>) {
                        return source->Scan(std::move(next), lock...);
                      } else {
                        return source->ScanVersions(std::move(next), lock...);
                      }
                    }),
                    std::move(query)) {}
  PagedReader(ReadPage read, Query query);
  // `queries` are disjoint and in the order of the scan.
  PagedReader(std::vector<Query> queries, Parallel parallel);

  // Ends a reader of one page at a time after this number of further items.
  void Limit(size_t items) { left_ = items; }
  // Makes a reader of one page at a time pass the items that fail the test.
  void Keep(std::function<bool(const Item&)> test) { keeps_ = std::move(test); }

  bool done() const { return pieces_.empty() || left_ == 0; }
  // The query of the first page that has not been returned, or nullopt at the end of the ranges.
  // If the reader has one query and takes a page at a time, a new one can go on with it.
  std::optional<Query> position() const;

  // Returns the next items, and waits for the source at most once.
  runtime::Task<absl::StatusOr<Items>> Next();
  // Like Next(), but the result is empty only at the end.
  runtime::Task<absl::StatusOr<Items>> NextFilled();
  // Returns all remaining items.
  runtime::Task<absl::StatusOr<Items>> All();
  // Passes the remaining items, which takes their locks, and returns their number.
  runtime::Task<absl::StatusOr<size_t>> Count();

 private:
  // A part of the ranges. It has been read if it has output.
  struct Piece {
    Query query = {};
    std::optional<Key> previous = {};  // The start of a page that ended at this piece.
    Items output = {};
  };
  using Pieces = std::list<Piece>;

  runtime::Task<absl::StatusOr<Items>> ReadOne();
  // Returns the items that need not wait for their turn.
  runtime::Task<absl::StatusOr<Items>> ReadSeveral();
  std::vector<typename Pieces::iterator> ChoosePieces();
  void AdaptWidth(const Items& returned);

  ReadPage read_;  // Null if the reader is parallel.
  std::function<bool(const Item&)> keeps_;
  Parallel parallel_;
  Pieces pieces_;
  size_t width_ = 1;  // The number of pages to read at once.
  bool is_first_ = true;
  size_t left_ = std::numeric_limits<size_t>::max();
};

using RangeReader = PagedReader<ScanQuery, ScanPage, ScannedRow>;
using VersionReader = PagedReader<storage::VersionQuery, storage::VersionPage, storage::KeyVersion>;
extern template class PagedReader<ScanQuery, ScanPage, ScannedRow>;
extern template class PagedReader<storage::VersionQuery, storage::VersionPage, storage::KeyVersion>;

// Returns all rows of a range that is known to be small.
template <typename Source, typename... Lock>
runtime::Task<absl::StatusOr<std::vector<ScannedRow>>> ReadAllRows(Source* source, KeyRange range,
                                                                   Lock... lock) {
  RangeReader reader(source, {.range = std::move(range)}, lock...);
  co_return co_await reader.All();
}

// Locks a range with its gaps, until the transaction ends.
template <typename Source, typename Lock>
runtime::Task<absl::Status> LockAllRows(Source* transaction, KeyRange range, Lock lock) {
  RangeReader reader(transaction, {.range = std::move(range)}, lock);
  co_return (co_await reader.Count()).status();
}

// Reads each page at a new strong snapshot, so that a long reader holds back no old versions.
RangeReader::ReadPage NewestPages(Gateway* gateway);

// Read several shards at once, forwards. Only the items of one shard come in order. The versions
// take one call for each node, however many shards it has (TX-CHANGES).
RangeReader ReadShardsAtOnce(ReadOnly* snapshot, const ShardMap& map, const ScanQuery& query);
VersionReader ReadShardsAtOnce(ReadOnly* snapshot, const ShardMap& map,
                               storage::VersionQuery query);

// The end of a page is known only after it was read. This assumes that the next keys are as dense
// as those of the last page, from `previous` to the start of `rest`. It returns at most `count`
// ascending keys inside `rest`. A wrong guess only yields an empty page, or more than one.
std::vector<Key> GuessPageEnds(const Key& previous, const KeyRange& rest, size_t count);

}  // namespace txn

#endif  // TXN_GATEWAY_SNAPSHOTS_RANGE_READER_H_
