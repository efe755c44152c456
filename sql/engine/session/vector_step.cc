#include "sql/engine/session/vector_step.h"

#include <algorithm>
#include <cstdint>
#include <memory>
#include <string>
#include <utility>

#include "runtime/base/status_macros.h"
#include "runtime/world/blocking.h"
#include "sql/engine/frame/shared/loop_shared.h"
#include "sql/engine/frame/transaction/sql_transaction.h"
#include "storage/key_encoding.h"
#include "txn/gateway/snapshots/range_reader.h"

namespace sql {

using runtime::Task;

Task<absl::StatusOr<bool>> VectorStep::Plan(size_t leaf, txn::Key start) {
  constexpr size_t kEntriesMax = 500;
  constexpr size_t kElementsMax = 4 << 20;
  const size_t from_home_max = std::min(kEntriesMax, kElementsMax / index_.dimensions());
  const std::unique_ptr<txn::ReadOnly> snapshot = loop_.gateway().BeginReadOnly({});
  SnapshotRows rows(snapshot.get());
  CO_ASSIGN_OR_RETURN(before_, co_await ReadGrownLeaves(&rows, {.lock = RowLock::kPlain}, &index_,
                                                        loop_.vector_upkeep()));
  after_ = *before_;
  // With the time in them, numbers stay unique even if a standby's promotion has lost some steps.
  const runtime::Timestamp now = loop_.catalogs().truetime().Now().latest;
  CO_RETURN_IF_ERROR(loop_.catalogs().truetime().CheckSafe());
  const auto microseconds = static_cast<size_t>(now.nanoseconds() / 1000);
  after_.next_number = std::max(after_.next_number + 1, microseconds);
  const uint64_t rows_max = after_.LeafRowsMax();
  const auto largest = std::ranges::max_element(after_.leaves, {}, &GrownLeaves::Leaf::rows);
  source_ = largest != after_.leaves.end() && largest->rows > rows_max ? largest->number : leaf;

  txn::KeyRange range = storage::PrefixRange(index_.PrefixOf(source_));
  if (range.Contains(start)) range.start = start;
  txn::RangeReader reader(snapshot.get(), {.range = std::move(range)});
  bool splits = false;
  if (GrownLeaves::Leaf* const source = after_.Find(source_)) {
    CO_ASSIGN_OR_RETURN(entries_, co_await reader.All());
    splits = entries_.size() > rows_max;
    const bool dissolves =
        source->IsDepleted(entries_.size()) && (after_.leaves.size() > 1 || entries_.empty());
    const uint64_t listed = std::exchange(source->rows, entries_.size());
    if (!splits && !dissolves) {
      entries_.clear();
      co_return listed > rows_max;  // The step then only corrects that number.
    }
  } else {
    if (source_ >= index_.leaves()) co_return false;
    const uint64_t allowed = index_.HomeRowsMax(source_, after_);
    // A value without a point stays at home.
    reader.Keep([](const txn::ScannedRow& entry) { return !entry.value.empty(); });
    reader.Limit(std::max<size_t>(allowed + 1, from_home_max));
    CO_ASSIGN_OR_RETURN(entries_, co_await reader.All());
    if (entries_.size() <= allowed) co_return false;
    entries_.resize(std::min(entries_.size(), from_home_max));
    splits = after_.leaves.empty();
  }
  next_start_ = std::move(start);
  const auto choose = [this, splits] { return ChooseDestinations(splits); };
  CO_RETURN_IF_ERROR(
      co_await runtime::RunBlocking(&loop_.world().blocking(), choose, runtime::Blocks::kLong));
  co_return true;
}

absl::Status VectorStep::ChooseDestinations(bool splits) {
  GrownLeaves::Points points(entries_.size());
  for (size_t i = 0; i < points.size(); ++i) {
    ASSIGN_OR_RETURN(points[i],
                     index_.RoundedPointOf(VectorIndex::AtHome(source_, entries_[i].value)));
  }
  if (splits) after_.AddLeavesFor(points);
  // A split overfills no leaf. So splits come to an end, even if all vectors are equal.
  destinations_ = after_.Assign(points, source_, splits ? after_.LeafRowsMax() : UINT64_MAX);
  return absl::OkStatus();
}

Task<absl::Status> VectorStep::Commit(SqlTransaction* transaction,
                                      runtime::Duration lock_wait_max) {
  transaction->underlying().LimitLockWaits(lock_wait_max,
                                           absl::AbortedError("the index is in use"));
  std::vector<txn::Key> keys = {index_.DirectoryKey()};
  CO_ASSIGN_OR_RETURN(const txn::Values directory,
                      co_await transaction->Get(std::move(keys), RowLock::kExclusive));
  if (directory.front().value_or("") != before_->stored)
    co_return absl::AlreadyExistsError("another step has changed the index");
  if (!entries_.empty()) CO_RETURN_IF_ERROR(co_await MoveEntries(transaction));
  CO_RETURN_IF_ERROR(WriteLeaves(transaction));
  co_return (co_await transaction->Commit(/*format=*/nullptr)).status();
}

Task<absl::StatusOr<std::vector<bool>>> VectorStep::LockEntries(RowAccess* rows) const {
  constexpr size_t kKeysEach = 3;
  std::vector<txn::Key> keys;
  for (size_t i = 0; i < entries_.size(); ++i) {
    const txn::Key& key = entries_[i].key;
    keys.insert(keys.end(), {index_.AddressKey(key), key, index_.KeyIn(destinations_[i], key)});
  }
  CO_ASSIGN_OR_RETURN(const std::vector<bool> granted,
                      co_await rows->TryLock(std::move(keys), RowLock::kDelete));
  std::vector<bool> locked(entries_.size(), true);
  for (size_t i = 0; i < granted.size(); ++i) {
    if (!granted[i]) locked[i / kKeysEach] = false;
  }
  co_return locked;
}

Task<absl::Status> VectorStep::MoveEntries(RowAccess* rows) {
  CO_ASSIGN_OR_RETURN(const std::vector<bool> locked, co_await LockEntries(rows));
  std::vector<txn::Key> keys;
  for (size_t i = 0; i < entries_.size(); ++i) {
    if (locked[i]) keys.push_back(entries_[i].key);
  }
  if (keys.size() < entries_.size() && source_ < GrownLeaves::kFirstNumber)
    next_start_ = storage::KeyAfter(entries_.back().key);
  if (keys.empty()) co_return absl::AbortedError("the entries are in use");
  CO_ASSIGN_OR_RETURN(const txn::Values newest,
                      co_await rows->Get(std::move(keys), RowLock::kDelete));
  // Writers only delete from a grown leaf, so each locked entry is gone or moves now.
  if (GrownLeaves::Leaf* const source = after_.Find(source_)) source->rows -= newest.size();
  for (size_t i = 0, next = 0; i < entries_.size(); ++i) {
    const auto& [key, value] = entries_[i];
    if (!locked[i] || newest[next++] != value) continue;
    const size_t leaf = destinations_[i];
    ++after_.Find(leaf)->rows;
    CO_RETURN_IF_ERROR(rows->Delete(key));
    CO_RETURN_IF_ERROR(
        rows->Put(index_.KeyIn(leaf, key), VectorIndex::AtHome(source_, value).Moved()));
    CO_RETURN_IF_ERROR(rows->Put(index_.AddressKey(key), VectorIndex::EncodeAddress(leaf)));
  }
  co_return absl::OkStatus();
}

absl::Status VectorStep::WriteLeaves(RowAccess* rows) {
  for (const auto& [number, count, centroid] : after_.leaves) {
    const bool is_new = number >= before_->next_number;
    if (!is_new && count == 0) RETURN_IF_ERROR(rows->Delete(index_.CentroidKey(number)));
    if (is_new && count > 0)
      RETURN_IF_ERROR(
          rows->Put(index_.CentroidKey(number), GrownLeaves::EncodeCentroid(*centroid)));
  }
  std::erase_if(after_.leaves, [](const GrownLeaves::Leaf& leaf) { return leaf.rows == 0; });
  return rows->Put(index_.DirectoryKey(), after_.EncodeDirectory());
}

}  // namespace sql
