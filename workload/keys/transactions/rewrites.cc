#include "workload/keys/transactions/rewrites.h"

#include <optional>
#include <utility>

#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "runtime/base/status_macros.h"
#include "runtime/tasks/sleep.h"
#include "txn/gateway/snapshots/range_reader.h"

namespace workload {

using runtime::Task;

namespace {

constexpr char kEditionKey[] = "edition";
// The clients stop after this number of rows, which bounds the cost of a run.
constexpr int64_t kRowsHandledMax = 1'000'000;

// The values of the rows in one edition. Edition 0 is the empty table.
class EditionValues {
 public:
  explicit EditionValues(int64_t edition)
      : edition_(edition), short_(absl::StrCat(edition)), long_(short_) {
    while (long_.size() < 700) absl::StrAppend(&long_, " ", long_.size());
  }

  // Returns null if the edition has no such row.
  const std::string* Find(int64_t row) const {
    if (edition_ == 0 || (row + edition_) % 7 == 0) return nullptr;
    return (row + edition_) % 61 == 0 ? &long_ : &short_;
  }

 private:
  int64_t edition_;
  std::string short_;
  std::string long_;
};

int64_t ParseEdition(absl::string_view text) {
  int64_t edition = 0;
  return absl::SimpleAtoi(text, &edition) ? edition : -1;
}

// Reads the table through a snapshot, or through a transaction with a lock mode.
template <typename Reads, typename... Mode>
Task<absl::StatusOr<std::vector<txn::ScannedRow>>> ReadTable(Reads* reads, Mode... mode) {
  std::vector<txn::ScannedRow> rows;
  txn::RangeReader reader(reads, {.range = {}, .rows_max = 20'000}, mode...);
  while (!reader.done()) {
    CO_ASSIGN_OR_RETURN(std::vector<txn::ScannedRow> page, co_await reader.Next());
    for (txn::ScannedRow& row : page) {
      if (row.key == kEditionKey || absl::StrContains(row.key, "/row")) {
        rows.push_back(std::move(row));
      }
    }
  }
  co_return rows;
}

}  // namespace

RewriteWorkload::RewriteWorkload(TransactionJournal* journal, int shards, int64_t rows)
    : TransactionWorkload(journal, shards), rows_(rows) {
  for (int64_t row = 0; row < rows; ++row) {
    keys_.push_back(KeySpace::At(static_cast<int>(row * shards / rows),
                                 absl::StrCat("row", absl::Dec(row, absl::kZeroPad6))));
  }
}

Task<absl::Status> RewriteWorkload::Prepare(WorkloadClient*) { co_return absl::OkStatus(); }

absl::Status RewriteWorkload::WriteRows(txn::Transaction* transaction, int64_t edition,
                                        int64_t count) const {
  constexpr int64_t kStride = 7919;  // A prime, so all rows are written, out of order.
  const EditionValues values(edition);
  for (int64_t i = 0; i < count; ++i) {
    const int64_t row = i * kStride % rows_;
    const std::string* const value = values.Find(row);
    RETURN_IF_ERROR(value ? transaction->Put(RowKey(row), *value)
                          : transaction->Delete(RowKey(row)));
  }
  return transaction->Put(kEditionKey, absl::StrCat(edition));
}

// Writes all rows in a few ascending streams. Some are drafts, which a second pass replaces.
Task<absl::Status> RewriteWorkload::LoadRows(WorkloadClient* client, txn::Transaction* transaction,
                                             int64_t edition) const {
  runtime::Random& random = *client->random;
  // Parts go ahead only to shards in which the transaction has a lock.
  std::vector<Key> spread;
  for (int64_t row = 0; row < rows_; row += (rows_ / 12) + 1) spread.push_back(RowKey(row));
  CO_RETURN_IF_ERROR((co_await transaction->Get(spread, txn::LockMode::kExclusive)).status());
  const EditionValues values(edition);
  const int64_t streams = random.Uniform(1, 2);
  const int64_t length = (rows_ + streams - 1) / streams;
  const int64_t drafts = random.Uniform(2, 30);
  for (const bool corrects : {false, true}) {
    for (int64_t i = 0; i < streams * length; ++i) {
      const int64_t row = (i % streams * length) + (i / streams);
      if (row >= rows_ || (corrects && row % drafts != 0)) continue;
      const std::string* const value = values.Find(row);
      if (!corrects && row % drafts == 0) {
        CO_RETURN_IF_ERROR(transaction->Put(RowKey(row), "draft"));
      } else {
        CO_RETURN_IF_ERROR(value ? transaction->Put(RowKey(row), *value)
                                 : transaction->Delete(RowKey(row)));
      }
    }
    CO_RETURN_IF_ERROR(
        co_await runtime::SleepFor(std::chrono::milliseconds(random.Uniform(0, 200))));
  }
  co_return transaction->Put(kEditionKey, absl::StrCat(edition));
}

Task<absl::Status> RewriteWorkload::Rewrite(WorkloadClient* client, txn::Transaction* transaction,
                                            int64_t edition) {
  runtime::Random& random = *client->random;
  CO_ASSIGN_OR_RETURN(const txn::Values read,
                      co_await transaction->Get({kEditionKey}, txn::LockMode::kExclusive));
  based_on_[edition] = ParseEdition(read[0].value_or("0"));
  rows_handled_ += rows_;
  if (random.Chance(0.5)) {
    CO_RETURN_IF_ERROR(co_await LoadRows(client, transaction, edition));
  } else {
    CO_RETURN_IF_ERROR(WriteRows(transaction, edition, rows_));
  }
  const txn::Transaction::Savepoint savepoint = transaction->Save();
  CO_RETURN_IF_ERROR(WriteRows(transaction, edition + 1, random.Uniform(0, rows_ / 4)));
  transaction->RollBackTo(savepoint);
  // A long pause lets another writer commit if a leader fails meanwhile (TX-RECLAIM).
  const bool is_long = random.Chance(0.15);
  const std::chrono::milliseconds pause(is_long ? 6000 : random.Uniform(0, 300));
  if (is_long) long_pauses_ += pause;
  CO_RETURN_IF_ERROR(co_await runtime::SleepFor(pause));
  if (random.Chance(0.2)) {
    CO_ASSIGN_OR_RETURN(auto own, co_await ReadTable(transaction, txn::LockMode::kShared));
    if (Check(std::move(own)) != edition) journal().Wrong("TX-STAGE: a writer misses its writes");
  }
  if (random.Chance(0.5)) {
    // A write after the staging must replace the staged one.
    CO_RETURN_IF_ERROR(transaction->Put(kEditionKey, "staged"));
    CO_RETURN_IF_ERROR(co_await transaction->Flush());
    if (random.Chance(0.2)) co_return absl::AbortedError("the client changed its mind");
    CO_RETURN_IF_ERROR(transaction->Put(kEditionKey, absl::StrCat(edition)));
  }
  co_return (co_await transaction->Commit()).status();
}

Task<void> RewriteWorkload::Act(WorkloadClient* client) {
  // A pause in proportion to the table spreads the transactions over the run.
  const runtime::Duration pause =
      client->random->Uniform(runtime::Duration(0), rows_ * std::chrono::microseconds(200));
  if (!(co_await runtime::SleepFor(pause)).ok() || rows_handled_ > kRowsHandledMax) co_return;
  // Some clients only read, since the writers spend most of their time in the lock queue.
  if (client->process % 3 == 0) co_return journal().answers().Refused(co_await ReadAll(client));
  const int64_t edition = journal().NewValue();
  const std::unique_ptr<txn::Transaction> transaction = client->gateway->Begin();
  const absl::Status ended = co_await Rewrite(client, transaction.get(), edition);
  journal().answers().Refused(ended);
  if (ended.ok()) Confirm(edition);
  if (absl::IsAborted(ended)) aborted_.insert(edition);
  if (absl::StrContains(ended.message(), "lacks some of")) {
    journal().Wrong("TX-STAGE: a shard counts other parts than it has acknowledged");
  }
}

Task<absl::Status> RewriteWorkload::ReadAll(WorkloadClient* client) {
  const std::map<int64_t, int64_t> replaced = successors_;
  const auto snapshot = client->gateway->BeginReadOnly(txn::ReadBound::Strong());
  CO_ASSIGN_OR_RETURN(auto found, co_await ReadTable(snapshot.get()));
  rows_handled_ += std::ssize(found);
  const int64_t edition = Check(std::move(found));
  if (replaced.contains(edition)) journal().Wrong("TX-EXTERNAL: a strong read sees an old edition");
  if (based_on_.contains(edition)) Confirm(edition);
  co_return absl::OkStatus();
}

int64_t RewriteWorkload::Check(std::vector<txn::ScannedRow> found) {
  if (found.empty()) return 0;
  const int64_t edition = ParseEdition(found[0].value);
  const EditionValues values(edition);
  auto next = found.begin();
  const auto take = [&](const Key& key, const std::string& value) {
    return next != found.end() && next->key == key && (next++)->value == value;
  };
  bool whole = take(kEditionKey, absl::StrCat(edition));
  for (int64_t row = 0; whole && row < rows_; ++row) {
    if (const std::string* const value = values.Find(row)) whole = take(RowKey(row), *value);
  }
  if (!whole || next != found.end()) {
    journal().Wrong(absl::StrCat("TX-STAGE: a read sees only a part of edition ", edition));
  }
  return edition;
}

void RewriteWorkload::Confirm(int64_t edition) {
  const int64_t base = based_on_.at(edition);
  if (successors_.try_emplace(base, edition).first->second == edition) return;
  journal().Wrong(absl::StrCat("TX-RECLAIM: two transactions replaced edition ", base));
}

absl::Status RewriteWorkload::Judge() {
  for (const auto& [base, edition] : successors_) {
    if (!aborted_.contains(base) && !aborted_.contains(edition)) continue;
    return absl::InternalError("TX-STAGE: the writes of an aborted transaction were read");
  }
  return absl::OkStatus();
}

}  // namespace workload
