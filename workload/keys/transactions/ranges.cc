#include "workload/keys/transactions/ranges.h"

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "runtime/base/status_macros.h"
#include "runtime/tasks/sleep.h"
#include "runtime/world/experiments.h"
#include "txn/calls/shard_map.h"
#include "workload/keys/row_values.h"

namespace workload {

namespace {

constexpr int kRegistersPerShard = 12;
constexpr runtime::Duration kBetweenReads = std::chrono::milliseconds(20);

// Reads the registers by key or by a scan, and records them. `mode` is absent for a snapshot.
template <typename Reader, typename... Mode>
runtime::Task<absl::Status> ReadRun(WorkloadClient* client, Reader* reader, std::vector<Key> keys,
                                    Mode... mode) {
  txn::Values values(keys.size());
  if (client->random->Chance(0.3)) {
    CO_ASSIGN_OR_RETURN(values, co_await reader->Get(keys, mode...));
  } else {
    const KeyRange range{keys.front(), txn::PointRange(keys.back()).end};
    CO_ASSIGN_OR_RETURN(const std::vector<txn::ScannedRow> rows,
                        co_await ScanAll(reader, range, mode..., client->random));
    Key previous;
    for (const txn::ScannedRow& row : rows) {
      if (!range.Contains(row.key) || row.key <= std::exchange(previous, row.key)) {
        client->journal->Wrong(absl::StrCat("scan: row ", row.key, " is out of place"));
      }
      const auto key = std::ranges::find(keys, row.key);
      if (key != keys.end()) values[static_cast<size_t>(key - keys.begin())] = row.value;
    }
  }
  for (size_t i = 0; i < keys.size(); ++i) {
    Tagged value;
    reader->Saw(SawTagged(client->journal, keys[i], values[i], &value));
  }
  co_return absl::OkStatus();
}

runtime::Task<absl::Status> ReadAndWrite(WorkloadClient* client, RecordedTransaction* transaction,
                                         std::vector<std::vector<Key>> reads,
                                         std::vector<Key> writes) {
  for (const std::vector<Key>& run : reads) {
    CO_RETURN_IF_ERROR(co_await ReadRun(client, transaction, run, txn::LockMode::kShared));
  }
  for (const Key& key : writes) {
    const int64_t tag = client->journal->NewValue();
    CO_RETURN_IF_ERROR(transaction->Put(key, ToText(Tagged{.tag = tag}), checker::Write(key, tag)));
  }
  if (reads.empty() || !client->random->Chance(0.2)) co_return absl::OkStatus();
  // A second read must show the same rows, and the transaction's own writes.
  co_return co_await ReadRun(client, transaction, reads.front(), txn::LockMode::kShared);
}

}  // namespace

RangeWorkload::RangeWorkload(TransactionJournal* journal, int shards)
    : TransactionWorkload(journal, shards) {
  for (int shard = 0; shard < shards; ++shard) {
    for (int i = 0; i < kRegistersPerShard; ++i) {
      keys_.push_back(KeySpace::At(shard, absl::StrCat("r", absl::Dec(i, absl::kZeroPad2))));
    }
  }
}

// Leaves gaps for later inserts.
runtime::Task<absl::Status> RangeWorkload::Prepare(WorkloadClient* client) {
  std::vector<Key> keys;
  for (size_t i = 0; i < keys_.size(); i += 3) keys.push_back(keys_[i]);
  return Update(client, {}, std::move(keys));
}

RangeWorkload::Run RangeWorkload::SomeRun(runtime::Random* random, int64_t length_max) const {
  const int64_t length = random->Uniform(1, length_max);
  const int64_t first = random->Uniform(0, std::ssize(keys_) - length);
  return {keys_.begin() + first, keys_.begin() + first + length};
}

runtime::Task<void> RangeWorkload::Act(WorkloadClient* client) {
  runtime::Random* const random = client->random;
  std::vector<Run> reads;
  if (random->Chance(0.4)) {
    for (int64_t left = random->Uniform(1, 3); left > 0; --left) {
      reads.push_back(SomeRun(random, kRegistersPerShard));
    }
    // A lone register takes one call, whether by key or by a scan.
    const bool single = reads.size() == 1 && random->Chance(0.5);
    if (single) reads = {SomeRun(random, 1)};
    co_return (co_await Snapshot(client, SomeBound(client, single), reads)).IgnoreError();
  }
  std::vector<Key> writes;
  for (int64_t left = random->Uniform(0, 2); left > 0; --left) {
    reads.push_back(SomeRun(random, kRegistersPerShard / 2));
    if (random->Chance(0.5)) writes.push_back(reads.back().back());
  }
  for (int64_t left = random->Uniform(reads.empty() ? 1 : 0, 2); left > 0; --left) {
    writes.push_back(SomeRun(random, 1).front());
  }
  (co_await Update(client, std::move(reads), std::move(writes))).IgnoreError();
}

runtime::Task<void> RangeWorkload::WriteFrom(WorkloadClient* client, Key key) {
  const auto first = std::ranges::lower_bound(keys_, key);
  const auto last = std::ranges::next(first, client->random->Uniform(1, 4), keys_.end());
  (co_await Update(client, {}, {first, last})).IgnoreError();
}

runtime::Task<absl::Status> RangeWorkload::ReadAll(WorkloadClient* client) {
  return Snapshot(client, txn::ReadBound::Strong(), {keys_});
}

runtime::Task<absl::Status> RangeWorkload::Update(WorkloadClient* client, std::vector<Run> reads,
                                                  std::vector<Key> writes) {
  const RecordedBody body = [&](RecordedTransaction* transaction) {
    return ReadAndWrite(client, transaction, reads, writes);
  };
  co_return (co_await RunRecorded(client, body)).status();
}

runtime::Task<absl::Status> RangeWorkload::Snapshot(WorkloadClient* client, txn::ReadBound bound,
                                                    std::vector<Run> reads) {
  const txn::ShardMap& map = client->gateway->map();
  RecordedSnapshot snapshot(client, bound);
  absl::Status read = co_await ReadRun(client, &snapshot, reads.front());
  for (size_t i = 1; i < reads.size() && read.ok(); ++i) {
    const std::optional<txn::ShardLocation> before = map.Find(reads[i].back());
    client->gateway->experiments().Probe("workload.wait.between_reads");
    read = co_await runtime::SleepFor(client->random->Exponential(kBetweenReads));
    if (read.ok()) read = co_await ReadRun(client, &snapshot, reads[i]);
    const std::optional<txn::ShardLocation> after = map.Find(reads[i].back());
    if (before && after && !after->range.Contains(before->range)) {
      client->gateway->experiments().Probe("workload.split_between_reads");
    }
  }
  if (read.ok()) {
    snapshot.End();
  } else {
    snapshot.GiveUp(read);
  }
  co_return read;
}

}  // namespace workload
