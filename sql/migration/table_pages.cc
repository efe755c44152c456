#include "sql/migration/table_pages.h"

#include <algorithm>
#include <optional>
#include <utility>

#include "runtime/status_macros.h"
#include "sql/exec/row_access.h"
#include "txn/calls/shard_map.h"

namespace sql {

TablePages::TablePages(txn::ReadOnly* snapshot, const txn::ShardMap& map, txn::ScanQuery query)
    : snapshot_(*snapshot) {
  while (true) {
    unread_.push_back(query);
    const std::optional<txn::ShardLocation> shard = map.Find(query.range.start);
    if (!shard || shard->range.Contains(query.range)) break;
    unread_.back().range.end = shard->range.end;
    query.range.start = shard->range.end;
  }
}

runtime::Task<absl::Status> TablePages::Read(std::vector<txn::ScanPage>* pages) {
  constexpr ptrdiff_t kShardsAtOnce = 8;
  const auto end = unread_.begin() + std::min(kShardsAtOnce, std::ssize(unread_));
  std::vector<txn::ScanQuery> queries(unread_.begin(), end);
  unread_.erase(unread_.begin(), end);
  SnapshotRows rows(&snapshot_);
  CO_ASSIGN_OR_RETURN(*pages, co_await rows.ScanEach(queries, RowLock::kShared, nullptr));
  for (size_t i = queries.size(); i-- > 0;) {
    const std::optional<txn::KeyRange>& rest = (*pages)[i].rest;
    if (rest) unread_.emplace_front(std::move(queries[i])).range = *rest;
  }
  co_return absl::OkStatus();
}

}  // namespace sql
