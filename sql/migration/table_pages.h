// TablePages: reads a range of a snapshot page by page, from several shards at once.
//
// Concurrency: one loop, one call at a time.
#ifndef SQL_MIGRATION_TABLE_PAGES_H_
#define SQL_MIGRATION_TABLE_PAGES_H_

#include <deque>
#include <vector>

#include "absl/status/status.h"
#include "runtime/task.h"
#include "txn/gateway/gateway.h"

namespace sql {

class TablePages {
 public:
  // The limits of `query` apply to each page. `snapshot` must outlive this object.
  TablePages(txn::ReadOnly* snapshot, const txn::ShardMap& map, txn::ScanQuery query);

  bool done() const { return unread_.empty(); }
  // Sets `pages` to the next page of each of a few shards.
  runtime::Task<absl::Status> Read(std::vector<txn::ScanPage>* pages);

 private:
  txn::ReadOnly& snapshot_;
  std::deque<txn::ScanQuery> unread_;  // One for each shard.
};

}  // namespace sql

#endif  // SQL_MIGRATION_TABLE_PAGES_H_
