#include "workload/keys/transactions/drops.h"

#include <algorithm>
#include <array>
#include <chrono>
#include <cstddef>
#include <functional>
#include <memory>
#include <set>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "runtime/base/status_macros.h"
#include "runtime/tasks/sleep.h"
#include "storage/key_encoding.h"
#include "txn/gateway/first_error.h"
#include "txn/gateway/snapshots/range_reader.h"

namespace workload {
namespace {

using runtime::Task;
using runtime::Timestamp;
using namespace std::chrono_literals;

constexpr int64_t kDropTablesMax = 60;

// Each row has its key as its value.
Task<absl::Status> PutOwnKeys(const std::vector<Key>* keys, txn::Transaction* transaction) {
  for (const Key& key : *keys) CO_RETURN_IF_ERROR(transaction->Put(key, key));
  co_return absl::OkStatus();
}

using TwoScans = std::array<std::vector<txn::ScannedRow>, 2>;

Task<absl::Status> ScanTwiceLocked(KeyRange range, runtime::Duration pause, TwoScans* scans,
                                   txn::Transaction* transaction) {
  CO_ASSIGN_OR_RETURN(scans->front(),
                      co_await txn::ReadAllRows(transaction, range, txn::LockMode::kShared));
  CO_RETURN_IF_ERROR(co_await runtime::SleepFor(pause));
  CO_ASSIGN_OR_RETURN(scans->back(),
                      co_await txn::ReadAllRows(transaction, range, txn::LockMode::kShared));
  co_return absl::OkStatus();
}

}  // namespace

Task<void> DropWorkload::Act(WorkloadClient* client) {
  runtime::Random& random = *client->random;
  const double what = random.Fraction();
  if (what < 0.1 && loads_ < kDropTablesMax) co_return (co_await Load(client)).IgnoreError();
  // Most acts meet at the newest tables.
  const int64_t last = std::ssize(tables_) - 1;
  const int64_t first = random.Chance(0.6) ? std::max<int64_t>(last - 2, 0) : 0;
  Table* const table = &tables_[static_cast<size_t>(random.Uniform(first, last))];
  if (what > 0.92 && !table->is_gone) co_return (co_await Drop(client, table)).IgnoreError();
  if (what < 0.3) co_return (co_await ReadLocked(client, table)).IgnoreError();
  if (what < 0.5) co_return (co_await ReadVersions(client, table)).IgnoreError();
  const Timestamp past = std::max(table->loaded, journal().TrueTime() - random.Uniform(0s, 3s));
  const txn::ReadBound bound =
      random.Chance(0.5) ? txn::ReadBound::Strong() : txn::ReadBound::At(past);
  (co_await ReadSnapshot(client, table, bound)).IgnoreError();
}

Task<absl::Status> DropWorkload::ReadAll(WorkloadClient* client) {
  std::vector<Task<absl::Status>> reads;
  reads.reserve(tables_.size());
  for (Table& table : tables_) {
    reads.push_back(ReadSnapshot(client, &table, txn::ReadBound::Strong()));
  }
  co_return co_await txn::AllOrFirstError(std::move(reads));
}

Task<absl::Status> DropWorkload::Load(WorkloadClient* client) {
  ++loads_;
  const Key prefix = key_space().Numbered(loads_, absl::StrFormat("t%04d/", loads_));
  std::vector<Key> keys;
  for (int64_t left = client->random->Uniform(1, 30); left > 0; --left) {
    keys.push_back(absl::StrCat(prefix, left));
  }
  CO_ASSIGN_OR_RETURN(const Timestamp loaded,
                      co_await client->gateway->Run(std::bind_front(PutOwnKeys, &keys)));
  Table table{.range = storage::PrefixRange(prefix), .loaded = loaded, .rows = {}};
  for (const Key& key : keys) table.rows.emplace(key, Life{.found = loaded});
  tables_.push_back(std::move(table));
  co_return absl::OkStatus();
}

Task<absl::Status> DropWorkload::Drop(WorkloadClient* client, Table* table) {
  if (!std::exchange(table->is_doomed, true)) {
    const Timestamp before = journal().TrueTime() - 1ns;
    for (const auto& [key, life] : table->rows) Observe(table, key, before, /*exists=*/true);
  }
  CO_RETURN_IF_ERROR(co_await client->gateway->DeleteRange(table->range));
  table->is_gone = true;
  ObserveAll(table, {}, journal().TrueTime());
  co_return absl::OkStatus();
}

Task<absl::Status> DropWorkload::ReadSnapshot(WorkloadClient* client, Table* table,
                                              txn::ReadBound bound) {
  const std::unique_ptr<txn::ReadOnly> reads = client->gateway->BeginReadOnly(bound);
  txn::RangeReader reader(reads.get(),
                          {.range = table->range, .backward = client->random->Chance(0.5)});
  CO_ASSIGN_OR_RETURN(const std::vector<txn::ScannedRow> rows, co_await reader.All());
  const Timestamp at = reads->timestamp().value_or(Timestamp::Min());
  ObserveAll(table, rows, at);
  const std::vector<Key> keys = {table->rows.begin()->first, table->rows.rbegin()->first};
  CO_ASSIGN_OR_RETURN(const txn::Values values, co_await reads->Get(keys));
  for (size_t i = 0; i < keys.size(); ++i) Observe(table, keys[i], at, values[i].has_value());
  co_return absl::OkStatus();
}

Task<absl::Status> DropWorkload::ReadLocked(WorkloadClient* client, Table* table) {
  TwoScans scans;
  const txn::Gateway::Body body =
      std::bind_front(ScanTwiceLocked, table->range, client->random->Exponential(50ms), &scans);
  CO_ASSIGN_OR_RETURN(const Timestamp committed, co_await client->gateway->Run(body));
  for (const std::vector<txn::ScannedRow>& rows : scans) ObserveAll(table, rows, committed);
  co_return absl::OkStatus();
}

Task<absl::Status> DropWorkload::ReadVersions(WorkloadClient* client, Table* table) {
  const Timestamp now = journal().TrueTime();
  const Timestamp after = std::max(table->loaded, now - client->random->Uniform(0s, 3s));
  const std::unique_ptr<txn::ReadOnly> reads =
      client->gateway->BeginReadOnly(txn::ReadBound::At(now));
  txn::VersionReader reader(reads.get(), {.ranges = {table->range},
                                          .after = after,
                                          .rows_max = 7,
                                          .whole_ranges = client->random->Chance(0.5)});
  CO_ASSIGN_OR_RETURN(const std::vector<storage::KeyVersion> versions, co_await reader.All());
  for (const auto& [key, life] : table->rows) {
    const auto deletion = std::ranges::find_if(versions, [&wanted = key](const auto& version) {
      return version.end ? KeyRange{version.key, *version.end}.Contains(wanted)
                         : version.key == wanted;
    });
    if (deletion == versions.end()) {
      // The row is the same at both ends of the span.
      if (life.found >= after) Observe(table, key, now, /*exists=*/true);
      if (life.missed <= now) Observe(table, key, after, /*exists=*/false);
      continue;
    }
    // A range may have been deleted before.
    if (!deletion->end) Observe(table, key, deletion->timestamp - 1ns, /*exists=*/true);
    Observe(table, key, deletion->timestamp, /*exists=*/false);
  }
  co_return absl::OkStatus();
}

void DropWorkload::Observe(Table* table, const Key& key, Timestamp at, bool exists) {
  Life& life = table->rows.at(key);
  if (exists) life.found = std::max(life.found, at);
  if (!exists) life.missed = std::min(life.missed, at);
  if (!exists && !table->is_doomed) {
    journal().Wrong(absl::StrCat("TX-DROP: row '", key, "' is missing, and nobody deleted it"));
  } else if (life.found >= life.missed) {
    journal().Wrong(absl::StrCat("TX-DROP: row '", key, "' exists at ", life.found.nanoseconds(),
                                 " ns, and is deleted at ", life.missed.nanoseconds(), " ns"));
  }
}

void DropWorkload::ObserveAll(Table* table, const std::vector<txn::ScannedRow>& rows,
                              Timestamp at) {
  std::set<Key> found;
  for (const txn::ScannedRow& row : rows) {
    if (row.value == row.key && table->rows.contains(row.key) && found.insert(row.key).second) {
      continue;
    }
    journal().Wrong(absl::StrCat("TX-DROP: a scan has a wrong row at '", row.key, "'"));
  }
  for (const auto& [key, life] : table->rows) Observe(table, key, at, found.contains(key));
}

}  // namespace workload
