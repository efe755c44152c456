// PageMaker: builds one page of a scan by merging stored rows with the transaction's own writes.
// The stored rows arrive in stretches: sub-ranges that each come from one shard.
//
//   PageMaker page(query, &writes);
//   while (!page.done()) {
//     ... read all of page.NextStretches(map) at once ...
//     page.AddAll(stretches);
//   }
//   return page.Take();
//
// Guarantee:   the page equals a scan of the stored rows with the writes applied, and is as full as
//              its limits allow. `rest` starts at the first omitted row or the first unread key.
// Concurrency: one loop. No method suspends.
#ifndef TXN_GATEWAY_WRITES_PAGE_MAKER_H_
#define TXN_GATEWAY_WRITES_PAGE_MAKER_H_

#include <cstddef>
#include <optional>
#include <vector>

#include "txn/calls/shard_map.h"
#include "txn/gateway/transaction.h"
#include "txn/gateway/writes/write_buffer.h"

namespace txn {

class PageMaker {
 public:
  // `writes` must outlive this object.
  PageMaker(ScanQuery query, const WriteBuffer* writes);

  // Whether the page is full, or nothing is left to scan.
  bool done() const { return !left_ || full() || !status_.ok(); }
  // An error in reading spilled writes. Check it before Take().
  const absl::Status& status() const { return status_; }
  // The range still to be scanned. Requires !done().
  const KeyRange& left() const { return *left_; }
  bool backward() const { return query_.backward; }
  // The limits for the next request to a shard.
  size_t rows_wanted() const;
  size_t bytes_wanted() const { return query_.bytes_max > bytes_ ? query_.bytes_max - bytes_ : 1; }

  // Adds the stored rows of `stretch`, in scan order. `rest` is the part that the shard did not
  // reach. `stretch` must be a prefix of left(), or a suffix in a backward scan.
  void Add(const KeyRange& stretch, std::vector<ScannedRow> rows,
           const std::optional<KeyRange>& rest);

  // One shard's part of the scan. `rows` covers the query's range except for `rest`.
  struct Stretch {
    storage::GroupId group;
    ScanQuery query;
    std::vector<ScannedRow> rows = {};
    std::optional<KeyRange> rest = {};
  };
  // Returns the stretches to read next, in scan order. There are several if the shards so far had
  // too few rows to fill the page. Requires !done().
  absl::StatusOr<std::vector<Stretch>> NextStretches(const ShardMap& map) const;
  // Adds as many of them as the page takes.
  void AddAll(std::vector<Stretch> stretches);

  // Returns the page. Call it once, when done() is true.
  ScanPage Take();

 private:
  bool full() const { return rows_.size() >= query_.rows_max || bytes_ >= query_.bytes_max; }
  bool Before(const Key& a, const Key& b) const { return query_.backward ? a > b : a < b; }
  void LeaveFrom(const Key& key);
  void LeaveBehind(const KeyRange& covered);

  ScanQuery query_;
  const WriteBuffer& writes_;
  std::optional<KeyRange> left_;
  std::vector<ScannedRow> rows_;
  size_t bytes_ = 0;
  size_t finished_stretches_ = 0;
  absl::Status status_;
};

}  // namespace txn

#endif  // TXN_GATEWAY_WRITES_PAGE_MAKER_H_
