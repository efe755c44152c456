#include "txn/shard/shard_read.h"

#include <algorithm>

#include "runtime/base/check.h"
#include "runtime/base/status_macros.h"
#include "txn/kernel/lock_conflict.h"

namespace txn {

bool ShardRead::Covers(const KeyRange& range) const {
  return std::ranges::any_of(ranges_, [&](const KeyRange& one) { return one.Contains(range); });
}

absl::StatusOr<std::vector<std::optional<storage::Cell>>> ShardRead::Get(
    const std::vector<Key>& keys) {
  std::vector<std::optional<storage::Cell>> cells;
  cells.reserve(keys.size());
  for (const Key& key : keys) {
    ASSIGN_OR_RETURN(std::optional<storage::Cell> cell, GetAt(cells.size(), key));
    cells.push_back(std::move(cell));
  }
  return cells;
}

absl::StatusOr<std::optional<storage::Cell>> ShardRead::GetAt(size_t position, const Key& key) {
  // The ranges usually match the keys one to one, which saves a search.
  const bool matches = position < ranges_.size() && ranges_[position].Contains(key);
  CHECK(matches || Covers(PointRange(key))) << PrintKeys(PointRange(key)) << " was not asked for";
  return view_.Get(key, at_);
}

absl::StatusOr<storage::ScanResult> ShardRead::Scan(const KeyRange& range,
                                                    const ScanOptions& options) {
  CHECK(Covers(range)) << PrintKeys(range) << " was not asked for";
  return view_.Scan({.range = range,
                     .at = at_,
                     .order = options.order,
                     .rows_max = options.rows_max,
                     .bytes_max = options.bytes_max});
}

}  // namespace txn
