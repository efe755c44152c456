#include "workload/keys/transactions/mixed_reads.h"

#include <chrono>
#include <optional>
#include <utility>

#include "absl/strings/str_cat.h"
#include "runtime/base/status_macros.h"
#include "runtime/tasks/deadline.h"
#include "runtime/tasks/sleep.h"
#include "runtime/world/experiments.h"

namespace workload {

using runtime::Random;
using runtime::Task;
using txn::LockMode;
using namespace std::chrono_literals;

namespace {

constexpr int64_t kMixedColumns = 5;

Key KeyInColumn(int64_t shard, int64_t column) {
  return KeySpace::At(static_cast<int>(shard), absl::StrCat("m", column));
}

LockMode SomeLockMode(Random* random) {
  return random->Chance(0.7) ? LockMode::kShared : static_cast<LockMode>(random->Uniform(1, 2));
}

}  // namespace

Task<absl::Status> MixedReadWorkload::Prepare(WorkloadClient*) { co_return absl::OkStatus(); }

Key MixedReadWorkload::SomeKey(Random* random, int64_t column) const {
  if (random->Chance(0.15)) column = random->Uniform(0, kMixedColumns - 1);
  return KeyInColumn(random->Uniform(0, key_space().shards() - 1), column);
}

std::vector<Key> MixedReadWorkload::SomeKeys(Random* random, int64_t column) const {
  std::vector<Key> keys = {SomeKey(random, column)};
  Key second = SomeKey(random, column);
  if (second != keys.front() && random->Chance(0.25)) keys.push_back(std::move(second));
  return keys;
}

txn::ScanQuery MixedReadWorkload::SomeRange(Random* random, int64_t column) const {
  const int64_t shard = random->Uniform(0, key_space().shards() - 1);
  const int64_t last_shard = random->Chance(0.15) ? shard + 1 : shard;
  return {.range = {KeyInColumn(shard, column),
                    KeyInColumn(last_shard, column + random->Uniform(1, 2))},
          .backward = random->Chance(0.4),
          .rows_max = static_cast<size_t>(random->Uniform(1, 4))};
}

txn::ReadQuery MixedReadWorkload::SomeQuery(const Attempt& attempt) const {
  Random* const random = attempt.client->random;
  txn::ReadQuery query{.lock = SomeLockMode(random)};
  if (random->Chance(0.65)) {
    query.keys = SomeKeys(random, attempt.column);
    if (random->Chance(0.05)) query.at_conflict = txn::AtConflict::kSkip;
  } else {
    query.scans = {SomeRange(random, attempt.column)};
    query.at_once = random->Chance(0.3);
    if (query.at_once && random->Chance(0.4)) {
      query.scans.push_back(SomeRange(random, attempt.column));
    }
  }
  if (query.at_once || query.at_conflict == txn::AtConflict::kSkip) return query;
  query.lock_is_optional = query.lock == LockMode::kShared;
  if (random->Chance(0.05))
    query = {.keys = query.keys, .scans = query.scans, .lock = txn::kNoLock};
  return query;
}

Task<absl::Status> MixedReadWorkload::ReadSome(Attempt attempt) {
  Random* const random = attempt.client->random;
  RecordedTransaction* const transaction = attempt.transaction;
  const double kind = random->Fraction();
  if (kind < 0.12) {
    const std::vector<Key> keys = SomeKeys(random, attempt.column);
    if (random->Chance(0.4)) {
      transaction->Foresee({{txn::PointRange(keys.front()), LockMode::kExistence}});
      CO_RETURN_IF_ERROR((co_await transaction->Read(SomeQuery(attempt))).status());
    }
    co_return (co_await transaction->LockExistence(keys, random->Chance(0.5))).status();
  }
  if (kind < 0.2 && !attempt.speculates) {
    const LockMode mode = random->Chance(0.3) ? LockMode::kExistence : SomeLockMode(random);
    co_return co_await transaction->LockUnchanged(SomeKeys(random, attempt.column), mode);
  }
  if (kind < 0.35 && attempt.client->timing.patient) {
    // TX-WITHDRAW: the transaction may go on. If it has ended, its next call says so.
    const absl::StatusOr<txn::ReadResult> read = co_await runtime::WithTimeout(
        random->Exponential(10ms), transaction->Read(SomeQuery(attempt)));
    co_return absl::IsDeadlineExceeded(read.status()) ? absl::OkStatus() : read.status();
  }
  co_return (co_await transaction->Read(SomeQuery(attempt))).status();
}

Task<absl::Status> MixedReadWorkload::ReadInARun(Attempt attempt) {
  Random* const random = attempt.client->random;
  const int64_t shard = random->Uniform(0, key_space().shards() - 1);
  for (int64_t reads = random->Uniform(2, 4); reads > 0; --reads) {
    const int64_t column = random->Uniform(0, kMixedColumns - 1);
    txn::ReadQuery query{.lock_is_optional = true};
    if (random->Chance(0.6)) {
      query.keys = {KeyInColumn(shard, column)};
    } else {
      query.scans = {SomeRange(random, column)};
      query.scans[0].range = {KeyInColumn(shard, column), KeyInColumn(shard, column + 2)};
    }
    CO_RETURN_IF_ERROR((co_await attempt.transaction->Read(std::move(query))).status());
    CO_RETURN_IF_ERROR(co_await runtime::SleepFor(random->Exponential(5ms)));
  }
  co_return absl::OkStatus();
}

absl::Status MixedReadWorkload::Write(const Attempt& attempt, Key key) {
  if (attempt.client->random->Chance(0.45)) return attempt.transaction->Delete(std::move(key));
  return attempt.transaction->Put(std::move(key), absl::StrCat(journal().NewValue()));
}

absl::Status MixedReadWorkload::WriteColumn(const Attempt& attempt) {
  for (int shard = 0; shard < key_space().shards(); ++shard) {
    // The first shard may have local reads, whose commits are slow.
    if (!attempt.client->random->Chance(shard == 0 ? 0.4 : 0.8)) continue;
    RETURN_IF_ERROR(Write(attempt, KeyInColumn(shard, attempt.column)));
  }
  return absl::OkStatus();
}

Task<absl::Status> MixedReadWorkload::WriteAlone(Attempt attempt, Key key) {
  co_return Write(attempt, std::move(key));
}

Task<absl::Status> MixedReadWorkload::RunBlock(Attempt attempt) {
  Random* const random = attempt.client->random;
  for (int64_t reads = random->Uniform(0, 4); reads > 0; --reads) {
    CO_RETURN_IF_ERROR(co_await (random->Chance(0.15) ? ReadInARun(attempt) : ReadSome(attempt)));
    attempt.client->gateway->experiments().Probe("workload.wait.between_reads");
    CO_RETURN_IF_ERROR(co_await runtime::SleepFor(random->Exponential(15ms)));
    if (!random->Chance(0.1)) continue;
    const RecordedTransaction::Savepoint savepoint = attempt.transaction->Save();
    CO_RETURN_IF_ERROR(Write(attempt, SomeKey(random, attempt.column)));
    if (random->Chance(0.3)) attempt.transaction->RollBackTo(savepoint);
  }
  // A write to another column leaves only the read's own ground to protect it.
  if (random->Chance(0.3)) attempt.column = random->Uniform(0, kMixedColumns - 1);
  co_return random->Chance(0.7) ? WriteColumn(attempt) : absl::OkStatus();
}

Task<absl::Status> MixedReadWorkload::RunReader(Attempt attempt) {
  Random* const random = attempt.client->random;
  for (int64_t reads = random->Uniform(2, 6); reads > 0; --reads) {
    txn::ReadQuery query = SomeQuery(attempt);
    query.lock = LockMode::kShared;
    query.at_conflict = txn::AtConflict::kWait;
    CO_RETURN_IF_ERROR((co_await attempt.transaction->Read(std::move(query))).status());
    attempt.client->gateway->experiments().Probe("workload.wait.between_reads");
    if (random->Chance(0.6))
      CO_RETURN_IF_ERROR(co_await runtime::SleepFor(random->Exponential(25ms)));
  }
  co_return random->Chance(0.2) ? WriteColumn(attempt) : absl::OkStatus();
}

Task<absl::Status> MixedReadWorkload::RunStatement(Attempt attempt) {
  Random* const random = attempt.client->random;
  RecordedTransaction* const transaction = attempt.transaction;
  transaction->Speculate(
      {.reads_ahead = transaction->is_first() && random->Chance(0.6), .follows_writers = true});
  if (random->Chance(0.4)) CO_RETURN_IF_ERROR(co_await ReadSome(attempt));
  // Most statements write one hot row, so that they follow each other.
  const Key key = random->Chance(0.6) ? KeyInColumn(1, 0) : SomeKey(random, attempt.column);
  CO_RETURN_IF_ERROR((co_await transaction->Get({key}, LockMode::kExclusive)).status());
  if (random->Chance(0.3)) CO_RETURN_IF_ERROR(co_await transaction->ConfirmReads());
  if (random->Chance(0.15)) co_return absl::OkStatus();
  co_return Write(attempt, random->Chance(0.8) ? key : SomeKey(random, attempt.column));
}

Task<void> MixedReadWorkload::Act(WorkloadClient* client) {
  Random* const random = client->random;
  const int64_t column = random->Uniform(0, kMixedColumns - 1);
  const double kind = random->Fraction();
  if (kind < 0.08) co_return co_await ListChanges(client);
  if (kind < 0.16) {
    const txn::ReadBound bound = SomeBound(client, /*single=*/false);
    co_return (co_await Look(client, bound, SomeRange(random, column))).IgnoreError();
  }
  const bool speculates = kind < 0.45;
  const bool only_reads = client->timing.gives_way && kind > 0.75;
  const RecordedBody body = [&](RecordedTransaction* transaction) {
    const Attempt attempt{client, transaction, column, speculates};
    if (only_reads) return RunReader(attempt);
    return speculates ? RunStatement(attempt) : RunBlock(attempt);
  };
  (co_await RunRecorded(client, body, /*spares_locks=*/random->Chance(0.7))).IgnoreError();
}

Task<void> MixedReadWorkload::WriteFrom(WorkloadClient* client, Key key) {
  // A shard may begin at a key that is not of this workload.
  if (key.find("/m") == Key::npos) co_return;
  const RecordedBody body = [&](RecordedTransaction* transaction) {
    return WriteAlone({client, transaction, /*column=*/0, /*speculates=*/false}, key);
  };
  (co_await RunRecorded(client, body)).IgnoreError();
}

Task<absl::Status> MixedReadWorkload::Look(WorkloadClient* client, txn::ReadBound bound,
                                           txn::ScanQuery query) {
  RecordedSnapshot snapshot(client, bound);
  absl::Status read = (co_await snapshot.Scan(std::move(query))).status();
  if (read.ok()) read = (co_await snapshot.Get(SomeKeys(client->random, /*column=*/0))).status();
  if (read.ok()) {
    snapshot.End();
  } else {
    snapshot.GiveUp(read);
  }
  co_return read;
}

Task<void> MixedReadWorkload::ListChanges(WorkloadClient* client) {
  Random* const random = client->random;
  const std::optional<runtime::Timestamp> last = journal().LastCommit();
  if (!last) co_return;
  // Many windows begin just below a commit, and the last commit may be their end. Others reach
  // back over several checkpoints, and so over restarts, splits and merges (TX-JOURNAL).
  const bool is_long = random->Chance(0.3);
  runtime::Duration back = 1ns;
  if (is_long || random->Chance(0.5)) back += random->Exponential(is_long ? 3000ms : 300ms);
  const auto rows = static_cast<size_t>(is_long ? random->Uniform(30, 300) : random->Uniform(1, 8));
  const storage::VersionQuery query{
      .ranges = {KeyRange()}, .after = *last - back, .with_previous = true, .rows_max = rows};
  const txn::ShardMap* const map = random->Chance(0.5) ? &client->gateway->map() : nullptr;
  RecordedSnapshot snapshot(
      client, random->Chance(0.5) ? txn::ReadBound::At(*last) : txn::ReadBound::Strong());
  const absl::Status read = co_await snapshot.ListVersions(query, map);
  if (read.ok()) {
    snapshot.End();
  } else {
    snapshot.GiveUp(read);
  }
}

Task<absl::Status> MixedReadWorkload::ReadAll(WorkloadClient* client) {
  return Look(client, txn::ReadBound::Strong(), {});
}

}  // namespace workload
