#include "workload/keys/answers/varied_reads.h"

#include <algorithm>
#include <map>
#include <optional>
#include <string>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_split.h"
#include "runtime/base/status_macros.h"
#include "runtime/tasks/deadline.h"
#include "runtime/tasks/sleep.h"
#include "runtime/world/experiments.h"
#include "workload/keys/recorded.h"

namespace workload {

using runtime::Random;
using runtime::Task;
using txn::LockMode;
using namespace std::chrono_literals;

namespace {

constexpr int kVariedKeysPerShard = 9;

class FilterProgram final : public txn::RowProgram {
 public:
  std::unique_ptr<Pass> Begin() const override { return std::make_unique<Filtering>(); }
  std::string ToBytes() const override { return "filter"; }

 private:
  class Filtering final : public Pass {
   public:
    void Add(absl::string_view key, absl::string_view value) override {
      if (!PassesFilter(value)) return;
      rows_.push_back({Key(key), std::string(value)});
      bytes_ += key.size() + value.size();
    }
    size_t output_bytes() const override { return bytes_; }
    std::vector<txn::ScannedRow> Finish() override { return std::move(rows_); }

   private:
    std::vector<txn::ScannedRow> rows_;
    size_t bytes_ = 0;
  };
};

// Draws the queries and values of one operation. Most of them lie near one key.
class Variety {
 public:
  Variety(WorkloadClient* client, const std::vector<Key>* keys, const KeyRange* bounds)
      : client_(*client), random_(*client->random), keys_(*keys), bounds_(*bounds) {
    MoveOn();
  }

  void MoveOn() { focus_ = random_.Uniform(0, std::ssize(keys_) - 1); }
  // The last key is hot, so that its writers follow each other.
  const Key& HotKey() { return random_.Chance(0.7) ? keys_.back() : SomeKey(); }
  const Key& SomeKey() { return keys_[SomePlace()]; }
  int SomeColumn() { return static_cast<int>(random_.Uniform(0, 1)); }

  std::vector<Key> SomeKeys() {
    std::vector<Key> keys;
    const int64_t count = random_.Chance(0.5) ? 1 : random_.Uniform(2, random_.Chance(0.3) ? 9 : 3);
    while (std::ssize(keys) < count) keys.push_back(SomeKey());
    return keys;
  }

  txn::ScanQuery SomeScan() {
    const size_t first = SomePlace();
    const size_t end =
        first + static_cast<size_t>(random_.Uniform(1, random_.Chance(0.2) ? 14 : 4));
    txn::ScanQuery scan{.range = {keys_[first], end < keys_.size() ? keys_[end] : bounds_.end},
                        .backward = random_.Chance(0.5)};
    if (first == 0 && random_.Chance(0.5)) scan.range.start = bounds_.start;
    if (random_.Chance(0.6)) scan.rows_max = static_cast<size_t>(random_.Uniform(1, 3));
    if (random_.Chance(0.15)) scan.bytes_max = static_cast<size_t>(random_.Uniform(1, 40));
    return scan;
  }

  // Returns a plain read of any form.
  txn::ReadQuery SomeForm() {
    txn::ReadQuery query;
    const txn::ColumnMask columns = random_.Chance(0.2) ? MaskOf(SomeColumn()) : txn::kAllColumns;
    if (random_.Chance(0.45)) {
      query.keys = SomeKeys();
      query.columns = columns;
      return query;
    }
    if (random_.Chance(0.25)) query.program = VariedFilter();
    for (int64_t left = random_.Chance(0.7) ? 1 : random_.Uniform(2, 3); left > 0; --left) {
      query.scans.push_back(SomeScan());
      if (query.program == nullptr) query.scans.back().columns = columns;
    }
    return query;
  }

  // Returns a read of any form on any route.
  txn::ReadQuery SomeQuery() {
    txn::ReadQuery query = SomeForm();
    if (random_.Chance(0.3)) query.lock = static_cast<LockMode>(random_.Uniform(1, 3));
    if (query.lock != LockMode::kShared) {
      query.columns = txn::kAllColumns;
      for (txn::ScanQuery& scan : query.scans) scan.columns = txn::kAllColumns;
    }
    query.at_once = !query.scans.empty() && random_.Chance(0.3);
    query.may_lock_later = query.lock >= LockMode::kExclusive && random_.Chance(0.5);
    if (!query.keys.empty() && random_.Chance(0.1)) {
      query.at_conflict = txn::AtConflict::kSkip;
    } else if (random_.Chance(0.06)) {
      query.lock = txn::kNoLock;
    } else {
      query.lock_is_optional = query.lock == LockMode::kShared && random_.Chance(0.5);
    }
    return query;
  }

  // Some fields are long, so that rows lie on both sides of the thresholds.
  std::string SomeField() {
    const auto padding = static_cast<size_t>(random_.Chance(0.15) ? random_.Uniform(8, 60) : 0);
    return absl::StrCat(std::string(padding, 'x'), client_.journal->NewValue());
  }
  std::string SomeValue() {
    const std::string first = SomeField();
    return absl::StrCat(first, "/", SomeField());
  }
  std::map<Key, std::string> SomeRun() {
    std::map<Key, std::string> rows;
    const size_t first = SomePlace();
    const size_t end = std::min(keys_.size(), first + static_cast<size_t>(random_.Uniform(2, 8)));
    for (size_t i = first; i < end; ++i) rows[keys_[i]] = SomeValue();
    return rows;
  }

 private:
  size_t SomePlace() {
    const int64_t last = std::ssize(keys_) - 1;
    const int64_t near = std::clamp<int64_t>(focus_ + random_.Uniform(-1, 1), 0, last);
    return static_cast<size_t>(random_.Chance(0.85) ? near : random_.Uniform(0, last));
  }

  WorkloadClient& client_;
  Random& random_;
  const std::vector<Key>& keys_;
  const KeyRange& bounds_;
  int64_t focus_ = 0;
};

// The steps of one attempt.
class VariedAttempt {
 public:
  VariedAttempt(WorkloadClient* client, RecordedTransaction* transaction, Variety* variety)
      : client_(*client),
        random_(*client->random),
        transaction_(*transaction),
        variety_(*variety) {}

  Task<absl::Status> RunBlock();
  // Imitates a single statement, which shows nothing before it has committed or confirmed.
  Task<absl::Status> RunStatement();

 private:
  Task<absl::Status> Step();
  // Also reads some of the pages that follow.
  Task<absl::Status> ReadPages(txn::ReadQuery query);
  Task<absl::Status> ReadSome();
  Task<absl::Status> ReadInARun();
  Task<absl::Status> ReadAhead();
  Task<absl::Status> ReadBeforeWrite();
  Task<absl::Status> UpdateColumn(Key key, bool follows);
  absl::Status WriteSome();

  WorkloadClient& client_;
  Random& random_;
  RecordedTransaction& transaction_;
  Variety& variety_;
};

Task<absl::Status> VariedAttempt::ReadPages(txn::ReadQuery query) {
  do {
    CO_ASSIGN_OR_RETURN(const txn::ReadResult result, co_await transaction_.Read(query));
    std::vector<txn::ScanQuery> asked = std::exchange(query.scans, {});
    for (size_t i = 0; i < asked.size(); ++i) {
      if (!result.pages[i].rest) continue;
      query.scans.push_back(std::move(asked[i]));
      query.scans.back().range = *result.pages[i].rest;
    }
  } while (!query.scans.empty() && random_.Chance(0.5));
  co_return absl::OkStatus();
}

Task<absl::Status> VariedAttempt::ReadSome() {
  if (random_.Chance(0.15)) {
    const LockMode mode = random_.Chance(0.5) ? LockMode::kExistence : LockMode::kExclusive;
    transaction_.Foresee({{txn::PointRange(variety_.SomeKey()), mode}});
  }
  if (random_.Chance(0.12)) {
    const bool is_optional = random_.Chance(0.5);
    co_return (co_await transaction_.LockExistence(variety_.SomeKeys(), is_optional)).status();
  }
  if (!client_.timing.patient || random_.Chance(0.85)) {
    co_return co_await ReadPages(variety_.SomeQuery());
  }
  // TX-WITHDRAW: the transaction may go on. If it has ended, its next call says so.
  const runtime::Duration limit = random_.Exponential(10ms);
  const absl::Status read = co_await runtime::WithTimeout(limit, ReadPages(variety_.SomeQuery()));
  co_return absl::IsDeadlineExceeded(read) ? absl::OkStatus() : read;
}

Task<absl::Status> VariedAttempt::ReadInARun() {
  txn::ReadQuery first{.keys = {variety_.SomeKey()}, .lock_is_optional = true};
  CO_RETURN_IF_ERROR(co_await ReadPages(std::move(first)));
  for (int64_t reads = random_.Uniform(1, 3); reads > 0; --reads) {
    txn::ReadQuery query = variety_.SomeForm();
    query.lock_is_optional = true;
    CO_RETURN_IF_ERROR(co_await ReadPages(std::move(query)));
  }
  co_return absl::OkStatus();
}

// Reads as a cursor does, which must not see a later write.
Task<absl::Status> VariedAttempt::ReadBeforeWrite() {
  const RecordedTransaction::Point point = transaction_.TakeReadPoint();
  CO_RETURN_IF_ERROR(WriteSome());
  co_return (co_await transaction_.ReadAt(point, variety_.SomeQuery())).status();
}

Task<absl::Status> VariedAttempt::UpdateColumn(Key key, bool follows) {
  const int column = variety_.SomeColumn();
  txn::ReadQuery query{.keys = {key}, .lock = LockMode::kExclusive, .columns = MaskOf(column)};
  if (follows) query.shown = random_.Chance(0.5) ? txn::kRowPresence : MaskOf(1 - column);
  query.may_lock_later = random_.Chance(0.5);
  CO_ASSIGN_OR_RETURN(const txn::ReadResult result, co_await transaction_.Read(std::move(query)));
  const std::optional<std::string>& row = result.values.front();
  if (!row) co_return transaction_.Put(std::move(key), variety_.SomeValue());
  std::vector<std::string> fields = absl::StrSplit(*row, '/');
  fields.resize(2);
  fields[static_cast<size_t>(column)] = variety_.SomeField();
  co_return transaction_.Update(std::move(key), absl::StrJoin(fields, "/"), MaskOf(column));
}

absl::Status VariedAttempt::WriteSome() {
  if (random_.Chance(0.1)) return transaction_.PutAll(variety_.SomeRun());
  for (Key& key : variety_.SomeKeys()) {
    RETURN_IF_ERROR(random_.Chance(0.4) ? transaction_.Delete(std::move(key))
                                        : transaction_.Put(std::move(key), variety_.SomeValue()));
  }
  return absl::OkStatus();
}

Task<absl::Status> VariedAttempt::Step() {
  const double kind = random_.Fraction();
  if (kind < 0.4) co_return co_await ReadSome();
  if (kind < 0.6) co_return co_await ReadInARun();
  if (kind < 0.65) co_return co_await ReadBeforeWrite();
  if (kind < 0.72) {
    const auto mode = static_cast<LockMode>(random_.Uniform(-1, 2));
    co_return co_await transaction_.LockUnchanged(variety_.SomeKeys(), mode);
  }
  if (kind < 0.77) co_return co_await transaction_.ReadSnapshot(variety_.SomeForm());
  if (kind < 0.87) co_return co_await UpdateColumn(variety_.HotKey(), random_.Chance(0.7));
  const RecordedTransaction::Savepoint savepoint = transaction_.Save();
  CO_RETURN_IF_ERROR(WriteSome());
  if (random_.Chance(0.3)) transaction_.RollBackTo(savepoint);
  co_return absl::OkStatus();
}

Task<absl::Status> VariedAttempt::RunBlock() {
  for (int64_t steps = random_.Uniform(0, 4); steps > 0; --steps) {
    CO_RETURN_IF_ERROR(co_await Step());
    client_.gateway->experiments().Probe("workload.wait.between_reads");
    if (random_.Chance(0.5))
      CO_RETURN_IF_ERROR(co_await runtime::SleepFor(random_.Exponential(15ms)));
    if (random_.Chance(0.3)) variety_.MoveOn();
  }
  // A write elsewhere leaves only the read's own ground to protect it.
  if (random_.Chance(0.5)) variety_.MoveOn();
  co_return random_.Chance(0.7) ? WriteSome() : absl::OkStatus();
}

// Passes on the values of an older snapshot, as a cache of the node does.
Task<absl::Status> VariedAttempt::ReadAhead() {
  txn::ReadQuery query{.keys = variety_.SomeKeys()};
  const std::unique_ptr<txn::ReadOnly> old =
      client_.gateway->BeginReadOnly(txn::ReadBound::Stale(1ms + random_.Exponential(50ms)));
  CO_ASSIGN_OR_RETURN(txn::Values values, co_await old->Get(query.keys));
  query.earlier = txn::EarlierValues{std::move(values), *old->timestamp()};
  co_return (co_await transaction_.Read(std::move(query))).status();
}

Task<absl::Status> VariedAttempt::RunStatement() {
  transaction_.Speculate(
      {.reads_ahead = transaction_.is_first() && random_.Chance(0.7), .follows_writers = true});
  if (random_.Chance(0.15)) CO_RETURN_IF_ERROR(co_await ReadAhead());
  while (random_.Chance(0.4)) CO_RETURN_IF_ERROR(co_await ReadSome());
  if (random_.Chance(0.7)) CO_RETURN_IF_ERROR(co_await UpdateColumn(variety_.HotKey(), false));
  if (random_.Chance(0.3)) CO_RETURN_IF_ERROR(co_await transaction_.ConfirmReads());
  if (random_.Chance(0.2)) CO_RETURN_IF_ERROR(co_await ReadSome());
  co_return random_.Chance(0.4) ? WriteSome() : absl::OkStatus();
}

Task<absl::Status> RunVariedAttempt(WorkloadClient* client, RecordedTransaction* transaction,
                                    Variety* variety, bool speculates) {
  VariedAttempt attempt(client, transaction, variety);
  if (speculates) co_return co_await attempt.RunStatement();
  co_return co_await attempt.RunBlock();
}

Task<absl::Status> PutVariedRows(RecordedTransaction* transaction,
                                 std::map<Key, std::string> rows) {
  co_return transaction->PutAll(rows);
}

// Reads each query in the snapshot, and ends it.
Task<absl::Status> ReadVariedSnapshot(WorkloadClient* client, txn::ReadBound bound,
                                      std::vector<txn::ReadQuery> queries) {
  RecordedSnapshot snapshot(client, bound);
  absl::Status read;
  for (txn::ReadQuery& query : queries) {
    if (read.ok() && !query.keys.empty()) read = (co_await snapshot.Get(query.keys)).status();
    for (const txn::ScanQuery& scan : query.scans) {
      if (read.ok()) read = (co_await snapshot.ScanWith(scan, query.program)).status();
    }
  }
  if (read.ok()) {
    snapshot.End();
  } else {
    snapshot.GiveUp(read);
  }
  co_return read;
}

class VariedReadWorkload final : public TransactionWorkload {
 public:
  VariedReadWorkload(TransactionJournal* journal, int shards, KeyRange bounds)
      : TransactionWorkload(journal, shards),
        keys_(VariedKeys(shards)),
        bounds_(std::move(bounds)) {}

  Task<absl::Status> Prepare(WorkloadClient* client) override {
    std::map<Key, std::string> rows;
    Variety variety(client, &keys_, &bounds_);
    for (const Key& key : keys_) {
      if (client->random->Chance(0.6)) rows[key] = variety.SomeValue();
    }
    co_return co_await Write(client, std::move(rows));
  }
  Task<void> Act(WorkloadClient* client) override;
  Task<void> WriteFrom(WorkloadClient* client, Key key) override {
    const auto first = std::ranges::lower_bound(keys_, key);
    if (first == keys_.end()) co_return;
    std::map<Key, std::string> rows;
    rows[*first] = Variety(client, &keys_, &bounds_).SomeValue();
    (co_await Write(client, std::move(rows))).IgnoreError();
  }
  Task<absl::Status> ReadAll(WorkloadClient* client) override {
    return ReadVariedSnapshot(client, txn::ReadBound::Strong(), {{.scans = {{.range = bounds_}}}});
  }
  bool locks_ranges() const override { return true; }

 private:
  static Task<absl::Status> Write(WorkloadClient* client, std::map<Key, std::string> rows) {
    const RecordedBody body = [&rows](RecordedTransaction* transaction) {
      return PutVariedRows(transaction, rows);
    };
    co_return (co_await RunRecorded(client, body)).status();
  }
  Task<void> ListChanges(WorkloadClient* client, KeyRange range);

  const std::vector<Key> keys_;
  const KeyRange bounds_;
};

Task<void> VariedReadWorkload::ListChanges(WorkloadClient* client, KeyRange range) {
  Random& random = *client->random;
  const std::optional<runtime::Timestamp> last = journal().LastCommit();
  if (!last) co_return;
  const storage::VersionQuery query{
      .ranges = {random.Chance(0.5) ? KeyRange(bounds_) : std::move(range)},
      .after = *last - 1ns - random.Exponential(random.Chance(0.3) ? 2000ms : 200ms),
      .with_previous = true,
      .rows_max = static_cast<size_t>(random.Uniform(3, 100))};
  const txn::ShardMap* const map = random.Chance(0.5) ? &client->gateway->map() : nullptr;
  RecordedSnapshot snapshot(
      client, random.Chance(0.5) ? txn::ReadBound::At(*last) : txn::ReadBound::Strong());
  const absl::Status read = co_await snapshot.ListVersions(query, map);
  if (read.ok()) {
    snapshot.End();
  } else {
    snapshot.GiveUp(read);
  }
}

Task<void> VariedReadWorkload::Act(WorkloadClient* client) {
  Random& random = *client->random;
  Variety variety(client, &keys_, &bounds_);
  const double kind = random.Fraction();
  if (kind < 0.04) co_return co_await ListChanges(client, variety.SomeScan().range);
  if (kind < 0.25) {
    std::vector<txn::ReadQuery> queries = {variety.SomeForm()};
    while (random.Chance(0.4)) queries.push_back(variety.SomeForm());
    const txn::ReadBound bound =
        SomeBound(client, queries.size() == 1 && queries[0].scans.size() <= 1);
    co_return (co_await ReadVariedSnapshot(client, bound, std::move(queries))).IgnoreError();
  }
  const RecordedBody body = [&](RecordedTransaction* transaction) {
    return RunVariedAttempt(client, transaction, &variety, /*speculates=*/kind < 0.45);
  };
  (co_await RunRecorded(client, body, /*spares_locks=*/random.Chance(0.7))).IgnoreError();
}

}  // namespace

std::unique_ptr<TransactionWorkload> MakeVariedReadWorkload(TransactionJournal* journal, int shards,
                                                            KeyRange bounds) {
  return std::make_unique<VariedReadWorkload>(journal, shards, std::move(bounds));
}

std::vector<Key> VariedKeys(int shards) {
  std::vector<Key> keys;
  for (int shard = 0; shard < shards; ++shard) {
    for (int i = 0; i < kVariedKeysPerShard; ++i) {
      keys.push_back(KeySpace::At(shard, absl::StrCat("v", i, i % 4 == 1 ? "-a-longer-key" : "")));
    }
  }
  return keys;
}

txn::RowProgramPtr VariedFilter() { return std::make_shared<const FilterProgram>(); }

}  // namespace workload
