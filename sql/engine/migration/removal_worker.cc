#include "sql/engine/migration/removal_worker.h"

#include <optional>
#include <utility>
#include <vector>

#include "runtime/base/backoff.h"
#include "runtime/base/status_macros.h"
#include "runtime/base/threshold.h"
#include "runtime/tasks/sleep.h"
#include "runtime/world/experiments.h"
#include "sql/engine/catalog/key_space.h"
#include "sql/engine/catalog/records/removals.h"
#include "sql/engine/liveness/node_lease.h"
#include "sql/engine/migration/build_keys.h"
#include "sql/engine/migration/claims.h"
#include "sql/engine/rows/row_codec.h"
#include "storage/faults.h"
#include "storage/key_encoding.h"
#include "truetime/truetime.h"
#include "txn/gateway/gateway.h"
#include "txn/gateway/snapshots/range_reader.h"
#include "txn/gateway/writes/write_buffer.h"

namespace sql {

using runtime::Duration;
using runtime::Task;
using namespace std::chrono_literals;

namespace {

// The backoff after a failure. After kFailuresMax failures, the work waits for the next Wake().
constexpr Duration kPauseMin = 1s;
constexpr Duration kPauseMax = 60s;
constexpr int kFailuresMax = 100;
// On a full disk, the deletions wait until compactions have freed the space of the earlier ones.
constexpr Duration kPauseWhenFull = 1s;
// All workers share this claim. Other claims are odd.
constexpr uint64_t kRemovalClaim = 2;
// A replica keeps each deleted range in memory until the history has passed. So fewer entries than
// this are deleted one by one, and a program may truncate small tables as often as it likes.
constexpr runtime::Threshold kRangeEntriesMin{256, 1};

// Returns NOT_FOUND if the first key is gone, so that workers do not repeat each other's deletions.
Task<absl::Status> DeleteAll(txn::Transaction* transaction, const std::vector<txn::Key>* keys) {
  CO_ASSIGN_OR_RETURN(const txn::Values first,
                      co_await transaction->Get({keys->front()}, txn::LockMode::kExclusive));
  if (!first.front()) co_return absl::NotFoundError("another worker was faster");
  for (const txn::Key& key : *keys) CO_RETURN_IF_ERROR(transaction->Delete(key));
  co_return absl::OkStatus();
}

// Returns the keys of the next step, and removes their part from `rest`. A step that exceeds the
// write buffer is staged (TX-STAGE), so the shards lock ranges instead of each key. That would hold
// up other tables with rows in the range, so with `only` a step is one page. So it is without
// `may_stage`.
Task<absl::StatusOr<std::vector<txn::Key>>> FindDoomedKeys(txn::Gateway* gateway,
                                                           std::optional<txn::KeyRange>* rest,
                                                           const IndexCodec* only, bool may_stage) {
  const txn::GatewayOptions& options = gateway->options();
  const bool stages = may_stage && only == nullptr && options.scratch != nullptr;
  const std::unique_ptr<txn::ReadOnly> reads = gateway->BeginReadOnly({});
  std::vector<txn::Key> keys;
  size_t bytes = 0;
  txn::RangeReader reader(reads.get(), {.range = **rest});
  do {
    CO_ASSIGN_OR_RETURN(std::vector<txn::ScannedRow> page, co_await reader.Next());
    for (txn::ScannedRow& row : page) {
      if (only != nullptr && !only->Decode(row.key, row.value, {}).value_or(std::nullopt)) continue;
      bytes += txn::WriteBuffer::kWriteOverhead + row.key.size();
      keys.push_back(std::move(row.key));
    }
  } while (!reader.done() && stages && bytes <= options.write_bytes_max);
  *rest = reader.done() ? std::nullopt : std::optional(reader.position()->range);
  co_return keys;
}

// Whether the range has many entries, or several shards. It reads one page of one shard.
Task<absl::StatusOr<bool>> IsLargeRange(txn::Gateway* gateway, txn::KeyRange range) {
  if (gateway->experiments().Buggify("sql.small_range_deleted")) co_return true;
  const std::unique_ptr<txn::ReadOnly> reads = gateway->BeginReadOnly({.single = true});
  txn::ScanQuery query{.range = std::move(range), .rows_max = kRangeEntriesMin};
  const absl::StatusOr<txn::ScanPage> page = co_await reads->ScanWith(std::move(query), nullptr);
  // Damaged rows can be deleted only with their range.
  if (storage::IsOnlyCopyDamaged(page.status())) co_return true;
  CO_RETURN_IF_ERROR(page.status());
  co_return page->rest.has_value();
}

// Deletes the rows in `range`. If `only` is not null, it keeps those of other indexes.
Task<absl::Status> RemoveRange(txn::Gateway* gateway, txn::KeyRange range, const IndexCodec* only) {
  if (only == nullptr && gateway->MayDeleteRanges()) {
    CO_ASSIGN_OR_RETURN(const bool is_large, co_await IsLargeRange(gateway, range));
    if (is_large) co_return co_await gateway->DeleteRange(std::move(range));
  }
  for (bool may_stage = true;;) {
    std::optional<txn::KeyRange> rest = range;
    CO_ASSIGN_OR_RETURN(const std::vector<txn::Key> keys,
                        co_await FindDoomedKeys(gateway, &rest, only, may_stage));
    const txn::Gateway::Body remove = [&keys](txn::Transaction* transaction) {
      return DeleteAll(transaction, &keys);
    };
    absl::Status removed;
    if (!keys.empty()) removed = (co_await gateway->Run(remove)).status();
    if (absl::IsNotFound(removed)) continue;
    if (storage::IsDiskFull(removed)) {
      // Staging takes twice the space, and temporary files.
      gateway->experiments().Probe("sql.removal_waits_for_space");
      if (!std::exchange(may_stage, false))
        CO_RETURN_IF_ERROR(co_await runtime::SleepFor(kPauseWhenFull));
      continue;
    }
    CO_RETURN_IF_ERROR(removed);
    if (!rest) co_return absl::OkStatus();
    range = *std::move(rest);
  }
}

Task<absl::Status> RemoveEntries(txn::Gateway* gateway, RemovedIndex removed) {
  if (removed.keys) co_return co_await RemoveRange(gateway, *removed.keys, nullptr);
  if (removed.home) {
    const txn::Key counters = CounterPrefix(removed.table, removed.home);
    co_return co_await RemoveRange(gateway, storage::PrefixRange(counters), nullptr);
  }
  if (removed.index == kNoIndex) {
    const txn::KeyRange range =
        removed.claim != 0 ? BuildRange(removed.table, removed.claim) : TableRange(removed.table);
    co_return co_await RemoveRange(gateway, range, nullptr);
  }
  const Catalog catalog(0, removed.tables);
  const Table& table = *catalog.FindTable(removed.table);
  const Index& index = *table.FindIndex(removed.index);
  const IndexCodec codec(catalog, table, index);
  co_return co_await RemoveRange(gateway, codec.All(), table.SharesRange(index) ? &codec : nullptr);
}

}  // namespace

void RemovalWorker::Wake() {
  again_ = true;
  if (running_ || scope_.closed()) return;
  running_ = true;
  scope_.Spawn(Run());
}

Task<absl::Status> RemovalWorker::TakeOver() {
  CO_ASSIGN_OR_RETURN(const bool claimed, co_await IsClaimed(&gateway_, &truetime_, kRemovalClaim));
  if (!claimed) Wake();
  co_return absl::OkStatus();
}

Task<void> RemovalWorker::KeepClaim() {
  if (!(co_await runtime::SleepFor(kClaimTerms.renewal)).ok()) co_return;
  NodeLease lease(&liveness_, &gateway_, kClaimTerms);
  (co_await lease.KeepWhile([] { return true; }, StoreOfClaim(kRemovalClaim))).IgnoreError();
}

Task<void> RemovalWorker::Run() {
  runtime::Backoff backoff(kPauseMin, kPauseMax);
  for (int failures = 0; again_ && failures < kFailuresMax;) {
    again_ = false;
    runtime::TaskScope claiming(runtime::Executor::Current());
    claiming.Spawn(KeepClaim());
    const absl::Status removed = co_await RemoveAll();
    co_await claiming.Close();
    if (removed.ok()) continue;
    again_ = true;
    ++failures;
    if (!(co_await runtime::SleepFor(backoff.Next())).ok()) break;
  }
  running_ = false;
}

Task<absl::Status> RemovalWorker::RemoveAll() {
  CO_ASSIGN_OR_RETURN(const std::vector<RemovedIndex> removals, co_await ReadRemovals(&gateway_));
  absl::Status damage;  // It holds up only its own removal.
  for (const RemovedIndex& removed : removals) {
    CO_RETURN_IF_ERROR(co_await truetime_.WaitUntilAfter(removed.from));
    gateway_.experiments().Probe("sql.wait.removal");
    const absl::Status deleted = co_await RemoveEntries(&gateway_, removed);
    if (storage::IsOnlyCopyDamaged(deleted)) {
      damage = deleted;
      continue;
    }
    CO_RETURN_IF_ERROR(deleted);
    CO_RETURN_IF_ERROR(co_await FinishRemoval(&gateway_, removed));
  }
  co_return damage;
}

}  // namespace sql
