// How a shard keeps its row cache equal to its applied state, and when it reads it (TX-CACHE).

#include <algorithm>
#include <iterator>
#include <string>
#include <utility>

#include "runtime/base/check.h"
#include "runtime/base/threshold.h"
#include "runtime/world/experiments.h"
#include "runtime/world/world.h"
#include "txn/kernel/lock_conflict.h"
#include "txn/kernel/stamp.h"
#include "txn/shard/shard_machine.h"

namespace txn {
namespace {

// A commit with more writes is a load, whose new rows would displace those that are read.
constexpr runtime::Threshold kCachedWritesMax{256, 1};
// A follower stops maintaining its cache after this many commits without a read.
constexpr runtime::Threshold kUnreadCommitsMax{4096, 3};
// Reading this many bytes of neighbours costs about as much as the miss itself.
constexpr runtime::Threshold kNeighbourBytesMax{8 << 10, 24};

}  // namespace

bool ShardMachine::MayReadCache(Timestamp at) {
  unread_commits_ = 0;
  // The store decides whether an older read is still allowed. Its horizon is not above this.
  const Timestamp kept = std::min(applied_ - options_.least_retention(), prepared_.SafeTime());
  return store_ != nullptr && has_rows_ && at >= kept;
}

bool ShardMachine::GetCached(const Key& key, Timestamp at, std::optional<storage::Cell>* row) {
  if (!MayReadCache(at) || !descriptor_.keys.Contains(key) || !cache_.Get(key, at, row)) {
    return false;
  }
  if (options_.checks_cache) {
    std::vector<storage::Row> rows;
    if (*row) rows.push_back({key, (*row)->timestamp, (*row)->value});
    CheckHit({.range = PointRange(key), .at = at}, rows);
    // Participant::FindChange() assumes that a hit on a leader is the newest row.
    if (leading_ && at != Timestamp::Max())
      CheckHit({.range = PointRange(key), .at = Timestamp::Max()}, rows);
  }
  return true;
}

std::optional<storage::ScanResult> ShardMachine::ScanCached(const storage::ScanRequest& request) {
  if (!MayReadCache(request.at) || !descriptor_.keys.Contains(request.range)) return std::nullopt;
  std::optional<storage::ScanResult> result = cache_.Scan(request);
  if (result && options_.checks_cache) {
    const KeyRange part = ScannedPart(request, result->rest);
    CheckHit({.range = part, .at = request.at, .order = request.order}, result->rows);
  }
  return result;
}

std::optional<Timestamp> ShardMachine::FillsSince(Timestamp at) const {
  if (at < last_commit_) return std::nullopt;
  return std::max(last_commit_, newest_written_);
}

std::optional<storage::ScanRequest> ShardMachine::NeighboursFrom(const Key& key) const {
  if (options_.neighbours_max == 0 || !cache_.HasRoom() || !descriptor_.keys.Contains(key)) {
    return std::nullopt;
  }
  const KeyRange unknown{key, cache_.NextKnownGap(key).value_or("")};
  return storage::ScanRequest{.range = descriptor_.keys.Within(unknown)[0],
                              .at = {},
                              .rows_max = options_.neighbours_max,
                              .bytes_max = kNeighbourBytesMax};
}

void ShardMachine::CheckHit(storage::ScanRequest request,
                            const std::vector<storage::Row>& rows) const {
  // Two experiments break the rules on which the cache relies, for a checker to find.
  if (!prepared_hold_back_ || !stops_on_damage_) return;
  const KeyRange range = request.range;
  // A lock that admits writers may meet rows which are in the store, and are not shown yet.
  const bool store_is_ahead = written_slot_ > applied_slot_ || prepared_.IsInstalling(range);
  if (store_is_ahead && request.at == Timestamp::Max()) return;
  absl::StatusOr<storage::View> view = store_->NewView(group_);
  if (!view.ok()) return;
  std::vector<storage::Row> stored;
  while (true) {
    absl::StatusOr<storage::ScanResult> page = view->Scan(request);
    if (!page.ok()) return;
    std::ranges::move(page->rows, std::back_inserter(stored));
    if (!page->rest) break;
    request.range = *std::move(page->rest);
  }
  world_.experiments().Probe("txn.cache_checked");
  CHECK(rows == stored) << "TX-CACHE: the cache of group " << group_
                        << " differs from its store in " << PrintKeys(range);
}

void ShardMachine::WriteThrough(const std::vector<Write>& writes, Timestamp committed) {
  if (!leading_ && ++unread_commits_ == kUnreadCommitsMax) cache_.Clear();
  if (cache_.idle()) return;
  const auto kind =
      writes.size() > kCachedWritesMax ? RowCache::Writes::kBulk : RowCache::Writes::kFew;
  for (const Write& write : writes) {
    if (write.value && HasPendingStamp(*write.value)) {
      cache_.Write(write.key, committed, Stamped(*write.value, committed), kind);
    } else {
      cache_.Write(write.key, committed, write.value, kind);
    }
  }
}

}  // namespace txn
