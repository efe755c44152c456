#include "workload/keys/recorded.h"

#include <algorithm>
#include <iterator>
#include <tuple>
#include <utility>

#include "absl/strings/str_cat.h"
#include "runtime/base/format.h"
#include "runtime/base/status_macros.h"
#include "runtime/tasks/executor.h"
#include "runtime/tasks/sleep.h"
#include "runtime/world/experiments.h"
#include "txn/gateway/gateway_core.h"
#include "txn/gateway/snapshots/range_reader.h"
#include "txn/gateway/writes/sorted_rows.h"

namespace workload {
namespace {

using runtime::Duration;
using namespace std::chrono_literals;

constexpr int kAttemptsMax = 6;
constexpr Duration kPauseBetweenAttempts = 10ms;

// Returns true if a commit that returned `status` may still have taken effect.
bool MayHaveCommitted(const absl::Status& status) {
  return absl::IsUnknown(status) || absl::IsCancelled(status);
}

txn::ScanQuery SomeScan(KeyRange range, runtime::Random* random) {
  txn::ScanQuery query{.range = std::move(range), .backward = random->Chance(0.3)};
  if (random->Chance(0.6)) query.rows_max = static_cast<size_t>(random->Uniform(1, 5));
  if (random->Chance(0.2)) query.bytes_max = static_cast<size_t>(random->Uniform(1, 60));
  return query;
}

txn::TransactionOptions OptionsFor(const WorkloadClient& client, std::optional<txn::Age> age,
                                   bool spares_locks) {
  txn::TransactionOptions options{.age = age,
                                  .spares_locks = spares_locks,
                                  .defers_locks = spares_locks,
                                  .disabled = client.timing.disabled,
                                  .gives_way = client.timing.gives_way};
  if (client.timing.patient) options.patient_owner = [] { return std::string(); };
  return options;
}

runtime::Task<absl::StatusOr<txn::ScanPage>> ScanFiltered(txn::ReadOnly* reads,
                                                          txn::ScanQuery query,
                                                          txn::RowProgramPtr filter) {
  if (filter == nullptr) return reads->Scan(std::move(query));
  return reads->ScanWith(std::move(query), std::move(filter));
}

// Returns all rows of the query, in ascending order.
template <typename Source, typename... Mode>
runtime::Task<absl::StatusOr<std::vector<txn::ScannedRow>>> ScanAscending(Source* source,
                                                                          txn::ScanQuery query,
                                                                          Mode... mode) {
  txn::RangeReader reader(source, query, mode...);
  CO_ASSIGN_OR_RETURN(std::vector<txn::ScannedRow> rows, co_await reader.All());
  if (query.backward) std::ranges::reverse(rows);
  co_return rows;
}

}  // namespace

RecordedTransaction::RecordedTransaction(WorkloadClient* client, std::optional<txn::Age> age,
                                         bool spares_locks)
    : client_(*client),
      journal_(*client->journal),
      answers_(journal_.answers()),
      transaction_(client->gateway->Begin(OptionsFor(*client, age, spares_locks))),
      entry_(journal_.Begin(client->process)),
      attempt_(answers_.Begin(client->process, journal_.TrueTime())),
      spares_locks_(spares_locks && !age) {}

runtime::Task<void> RecordedTransaction::Think() {
  if (!client_.random->Chance(0.1)) co_return;
  const Duration thought =
      client_.random->Chance(0.05) ? client_.timing.long_pause : client_.random->Exponential(20ms);
  (co_await runtime::SleepFor(thought)).IgnoreError();
}

AnswerLog::SkippingCall RecordedTransaction::BeginSkipping(const txn::ReadQuery& query) {
  if (query.at_conflict != txn::AtConflict::kSkip || !query.lock) return nullptr;
  SkippingReads::Call call{.id = transaction_->id(), .may_wait = has_read_};
  for (const Key& key : query.keys) {
    call.wishes.push_back({{txn::PointRange(key), *query.lock, query.columns}});
  }
  return answers_.BeginSkipping(std::move(call));
}

void RecordedTransaction::DemandFloors(runtime::Timestamp through) {
  // No leader writes in the past.
  if (!speculates_ && through > journal_.TrueTime()) answers_.DemandFloors(attempt_, through);
}

std::vector<Answer> RecordedTransaction::AnswersTo(const txn::ReadQuery& query,
                                                   const txn::ReadResult& result) {
  if (query.at_conflict == txn::AtConflict::kSkip) return {};
  std::vector<Answer> answers = answers_.OfKeys(query.keys, result.values, writes_);
  for (Answer& answer : answers) {
    if (query.lock == txn::LockMode::kShared) answer.columns = query.columns;
  }
  for (size_t i = 0; i < query.scans.size(); ++i) {
    answers.push_back(
        answers_.OfPage(query.scans[i], result.pages.at(i), writes_, query.program != nullptr));
  }
  return answers;
}

void RecordedTransaction::Claim(txn::Lock lock, const Key* spared_by) {
  using enum DueLocks::From;
  // Every exclusive lock keeps the other writers out, whatever its columns.
  if (lock.mode == txn::LockMode::kExclusive) lock.columns = 0;
  if (lock.mode == txn::LockMode::kShared) lock.columns |= txn::kRowPresence;
  DueLocks::From from = speculates_ ? kConfirmation : kRead;
  if (spared_by != nullptr && spares_locks_) {
    from = client_.gateway->core().HasLocalReads(*spared_by) ? kSafeTime : kCommit;
  }
  answers_.dues().Add(attempt_, transaction_->id(), std::move(lock), from, journal_.TrueTime());
}

void RecordedTransaction::ClaimFor(const txn::ReadQuery& query, const txn::ReadResult& result,
                                   const std::vector<Answer>& answers) {
  const txn::LockMode mode = query.may_lock_later ? txn::LockMode::kShared : *query.lock;
  for (size_t i = 0; i < result.locked.size(); ++i) {
    if (result.locked[i]) Claim({txn::PointRange(query.keys.at(i)), *query.lock, query.columns});
  }
  for (size_t i = 0; i < answers.size(); ++i) {
    const Answer& answer = answers[i];
    if (txn::IsPoint(answer.range) && !answer.own.empty()) continue;
    // A page of a backward scan may begin outside the table in which the scan's range begins.
    const size_t keys = answers.size() - query.scans.size();
    const Key& first = i < keys ? answer.range.start : query.scans[i - keys].range.start;
    Claim({answer.range, mode, answer.columns}, query.lock_is_optional ? &first : nullptr);
  }
}

void RecordedTransaction::ShowColumns(const txn::ReadQuery& query, std::vector<Answer>* answers) {
  std::vector<Answer> revealed;
  for (Answer& answer : *answers) {
    if (query.shown != txn::kAllColumns) {
      if (answer.own.empty()) {
        answers_.ReliesOn(attempt_, answer);
        unshown_.try_emplace(answer.range.start, answer);
      }
      answer.columns = query.shown;
    }
    for (const Key& key : answer.own) {
      const auto row = unshown_.find(key);
      if (row != unshown_.end()) revealed.emplace_back(row->second).columns = answer.columns;
    }
  }
  std::ranges::move(revealed, std::back_inserter(*answers));
}

void RecordedTransaction::Answered(std::vector<Answer> answers) {
  for (Answer& answer : answers) answers_.Answered(attempt_, std::move(answer));
  if (!speculates_) answers_.Confirmed(attempt_, journal_.TrueTime(), transaction_->newest_read());
}

void RecordedTransaction::CheckReaderGoesOn(bool was_reader, const absl::Status& outcome) {
  if (!was_reader || !absl::IsAborted(outcome)) return;
  journal_.Wrong(
      absl::StrCat("TX-GIVE-WAY: a transaction that only reads gets ", outcome.ToString()));
}

runtime::Task<absl::StatusOr<txn::ReadResult>> RecordedTransaction::ReadAsReader(
    txn::ReadQuery query) {
  const bool is_reader = transaction_->may_give_way() && query.lock == txn::LockMode::kShared &&
                         query.at_conflict == txn::AtConflict::kWait;
  transaction_->YieldAfter(std::nullopt);
  absl::StatusOr<txn::ReadResult> result = co_await transaction_->Read(std::move(query));
  CheckReaderGoesOn(is_reader, result.status());
  if (client_.random->Chance(0.5)) transaction_->YieldAfter(client_.random->Exponential(5ms));
  co_return result;
}

runtime::Task<absl::StatusOr<txn::ReadResult>> RecordedTransaction::Read(txn::ReadQuery query) {
  co_await Think();
  const runtime::Timestamp begun = journal_.TrueTime();
  const AnswerLog::SkippingCall skipping = BeginSkipping(query);
  has_read_ = true;
  CO_ASSIGN_OR_RETURN(
      txn::ReadResult result,
      co_await (client_.timing.gives_way ? ReadAsReader(query) : transaction_->Read(query)));
  answers_.EndSkipping(skipping, result.locked);
  if (query.lock) {
    std::vector<Answer> answers = AnswersTo(query, result);
    if (!transaction_->given_way()) ClaimFor(query, result, answers);
    DemandFloors(transaction_->newest_read());
    ShowColumns(query, &answers);
    Answered(std::move(answers));
    co_return result;
  }
  if (transaction_->given_way()) {
    Answered(AnswersTo(query, result));
    co_return result;
  }
  // A read without a lock need not fit the others.
  std::optional<AnswerLog::AttemptId> alone;
  for (Answer& answer : AnswersTo(query, result)) {
    if (!alone || !query.scans.empty()) alone = answers_.Begin(client_.process, begun);
    answers_.Answered(*alone, std::move(answer));
    answers_.Confirmed(*alone, journal_.TrueTime());
  }
  co_return result;
}

runtime::Task<absl::StatusOr<txn::ReadResult>> RecordedTransaction::ReadAt(Point point,
                                                                           txn::ReadQuery query) {
  transaction_->ReadAt(point.point);
  writes_.swap(point.writes);
  absl::StatusOr<txn::ReadResult> result = co_await Read(std::move(query));
  writes_.swap(point.writes);
  transaction_->ReadAt(nullptr);
  co_return result;
}

runtime::Task<absl::Status> RecordedTransaction::ReadSnapshot(txn::ReadQuery query) {
  const std::unique_ptr<txn::ReadOnly> snapshot = transaction_->Snapshot(txn::ReadBound::Strong());
  txn::ReadResult result;
  if (!query.keys.empty()) {
    CO_ASSIGN_OR_RETURN(result.values, co_await snapshot->Get(query.keys));
  }
  for (const txn::ScanQuery& scan : query.scans) {
    CO_ASSIGN_OR_RETURN(txn::ScanPage page,
                        co_await ScanFiltered(snapshot.get(), scan, query.program));
    result.pages.push_back(std::move(page));
  }
  const std::optional<runtime::Timestamp> at = snapshot->timestamp();
  for (Answer& answer : AnswersTo(query, result)) {
    if (at) answers_.AnsweredAt(std::move(answer), *at);
  }
  co_return absl::OkStatus();
}

runtime::Task<absl::StatusOr<txn::Values>> RecordedTransaction::Get(std::vector<Key> keys,
                                                                    txn::LockMode mode) {
  txn::ReadQuery query{.keys = std::move(keys), .lock = mode};
  CO_ASSIGN_OR_RETURN(txn::ReadResult result, co_await Read(std::move(query)));
  co_return std::move(result.values);
}

runtime::Task<absl::StatusOr<txn::ScanPage>> RecordedTransaction::Scan(txn::ScanQuery query,
                                                                       txn::LockMode mode) {
  txn::ReadQuery one{.scans = {std::move(query)}, .lock = mode};
  CO_ASSIGN_OR_RETURN(txn::ReadResult result, co_await Read(std::move(one)));
  co_return std::move(result.pages.front());
}

runtime::Task<absl::StatusOr<std::vector<bool>>> RecordedTransaction::LockExistence(
    std::vector<Key> keys, bool lock_is_optional) {
  co_await Think();
  has_read_ = true;
  CO_ASSIGN_OR_RETURN(std::vector<bool> exist,
                      co_await txn::LockExistence(transaction_.get(), keys, lock_is_optional));
  txn::Values values(keys.size());
  for (size_t i = 0; i < keys.size(); ++i) {
    if (exist.at(i)) values[i].emplace();
  }
  std::vector<Answer> answers = answers_.OfKeys(keys, values, writes_, /*only_existence=*/true);
  for (const Answer& answer : answers) {
    if (!answer.own.empty()) continue;
    Claim({answer.range, answer.rows.empty() ? txn::LockMode::kShared : txn::LockMode::kExistence},
          lock_is_optional ? &answer.range.start : nullptr);
  }
  DemandFloors(transaction_->newest_read());
  Answered(std::move(answers));
  co_return exist;
}

runtime::Task<absl::Status> RecordedTransaction::LockUnchanged(std::vector<Key> keys,
                                                               txn::LockMode mode) {
  CO_RETURN_IF_ERROR(transaction_->KeepLocks());
  const std::unique_ptr<txn::ReadOnly> snapshot = transaction_->Snapshot(txn::ReadBound::Strong());
  CO_ASSIGN_OR_RETURN(const txn::Values values, co_await snapshot->Get(keys));
  std::vector<Answer> seen = answers_.OfKeys(keys, values, writes_);
  const std::optional<runtime::Timestamp> at = snapshot->timestamp();
  if (!at) co_return absl::OkStatus();  // The transaction has written all the keys.
  for (const Answer& answer : seen) answers_.AnsweredAt(answer, *at);
  CO_RETURN_IF_ERROR(co_await transaction_->HoldLocksThrough(*at));
  answers_.HoldsThrough(attempt_, *at);
  DemandFloors(*at);

  co_await Think();
  has_read_ = true;
  txn::ReadQuery query{.keys = std::move(keys), .lock = mode, .changed_since = at};
  CO_ASSIGN_OR_RETURN(const txn::ReadResult result, co_await transaction_->Read(std::move(query)));
  const bool only_existence = mode == txn::LockMode::kExistence;
  if (result.changed) {
    client_.gateway->experiments().Probe("workload.changed_since_snapshot");
    answers_.FoundChange(*result.changed, *at, /*deletion=*/only_existence);
    co_return absl::AbortedError("a row has changed since the snapshot");
  }
  for (Answer& answer : seen) {
    if (only_existence && answer.rows.empty()) continue;  // An existence lock admits an insert.
    answer.only_existence = only_existence;
    Claim({answer.range, mode});
    answers_.ReliesOn(attempt_, std::move(answer));
  }
  co_return absl::OkStatus();
}

void RecordedTransaction::Speculate(txn::Speculation speculation) {
  speculates_ = true;
  transaction_->Speculate(speculation);
}

runtime::Task<absl::Status> RecordedTransaction::ConfirmReads() {
  CO_RETURN_IF_ERROR(co_await transaction_->ConfirmReads());
  if (!std::exchange(speculates_, false)) co_return absl::OkStatus();
  answers_.dues().Confirm(attempt_);
  Answered({});
  co_return absl::OkStatus();
}

absl::Status RecordedTransaction::Put(Key key, std::string value, checker::EventOperation write) {
  RETURN_IF_ERROR(Put(std::move(key), std::move(value)));
  journal_.Did(entry_, std::move(write));
  return absl::OkStatus();
}

absl::Status RecordedTransaction::Put(Key key, std::string value) {
  RETURN_IF_ERROR(transaction_->Put(key, value));
  writes_[std::move(key)] = std::move(value);
  return absl::OkStatus();
}

absl::Status RecordedTransaction::Update(Key key, std::string value, txn::ColumnMask columns) {
  RETURN_IF_ERROR(transaction_->Update(key, value, columns));
  writes_[std::move(key)] = std::move(value);
  return absl::OkStatus();
}

absl::Status RecordedTransaction::PutAll(const std::map<Key, std::string>& rows) {
  txn::SortedRows sorted;
  for (const auto& [key, value] : rows) {
    if (sorted.Add(key, value)) writes_[key] = value;
  }
  return transaction_->PutAll(sorted);
}

absl::Status RecordedTransaction::Delete(Key key) {
  RETURN_IF_ERROR(transaction_->Delete(key));
  writes_[std::move(key)] = std::nullopt;
  return absl::OkStatus();
}

void RecordedTransaction::RollBackTo(const Savepoint& savepoint) {
  transaction_->RollBackTo(savepoint.number);
  writes_ = savepoint.writes;
}

runtime::Task<absl::StatusOr<runtime::Timestamp>> RecordedTransaction::RequestCommit() {
  answers_.Commits(attempt_, transaction_->id(), writes_);
  answers_.dues().Commits(attempt_, transaction_->id(), journal_.TrueTime());
  return transaction_->Commit();
}

runtime::Task<absl::Status> RecordedTransaction::Commit() {
  journal_.Commits(entry_, /*writes=*/!writes_.empty());
  const bool is_reader = transaction_->may_give_way();
  absl::StatusOr<runtime::Timestamp> committed = co_await RequestCommit();
  CheckReaderGoesOn(is_reader, committed.status());
  while (absl::IsAborted(committed.status())) {
    if (!co_await transaction_->Reopen()) break;
    client_.gateway->experiments().Probe("workload.reopened");
    committed = co_await RequestCommit();
  }
  answers_.Refused(committed.status());
  if (committed.ok()) {
    timestamp_ = *committed;
    answers_.Committed(transaction_->id(), *committed);
    journal_.Committed(entry_, *committed);
    co_return absl::OkStatus();
  }
  if (!MayHaveCommitted(committed.status())) {
    answers_.Failed(attempt_);
    answers_.dues().End(attempt_);
    journal_.Failed(entry_, committed.status());
    co_return committed.status();
  }
  std::optional<TransactionJournal::Doubt> doubt;
  if (const auto coordinator = transaction_->coordinator(); coordinator.has_value()) {
    doubt = {.entry = entry_, .id = transaction_->id(), .coordinator = *coordinator};
  }
  journal_.Unknown(entry_, doubt, committed.status());
  co_return committed.status();
}

runtime::Task<void> RecordedTransaction::GiveUp(absl::Status why) {
  answers_.Refused(why);
  answers_.dues().End(attempt_);
  journal_.Failed(entry_, why);
  // Sometimes skip the rollback, like a client that has disappeared.
  if (client_.random->Chance(0.7)) co_await transaction_->Rollback();
}

runtime::Task<absl::StatusOr<runtime::Timestamp>> RunRecorded(WorkloadClient* client,
                                                              RecordedBody body,
                                                              bool spares_locks) {
  std::optional<txn::Age> age;
  absl::Status ended;
  for (int attempt = 0; attempt < kAttemptsMax; ++attempt) {
    RecordedTransaction transaction(client, age, spares_locks);
    age = transaction.age();
    ended = co_await body(&transaction);
    if (ended.ok() && client->random->Chance(0.02)) {
      ended = absl::CancelledError("the client has vanished");
    }
    if (ended.ok()) {
      ended = co_await transaction.Commit();
    } else {
      co_await transaction.GiveUp(ended);
    }
    if (ended.ok()) co_return transaction.timestamp();
    if (!absl::IsAborted(ended)) co_return ended;
    CO_RETURN_IF_ERROR(
        co_await runtime::SleepFor(client->random->Exponential(kPauseBetweenAttempts)));
  }
  co_return ended;
}

RecordedSnapshot::RecordedSnapshot(WorkloadClient* client, txn::ReadBound bound)
    : journal_(*client->journal),
      read_max_(client->timing.read_max),
      bound_(bound),
      reads_(client->gateway->BeginReadOnly(bound)),
      entry_(client->journal->Begin(client->process)) {
  if (bound.kind != txn::ReadBound::Kind::kStrong) journal_.ReadsThePast(entry_);
}

runtime::Task<absl::StatusOr<txn::Values>> RecordedSnapshot::Get(std::vector<Key> keys) {
  const runtime::MonotonicTime begin = runtime::Now();
  absl::StatusOr<txn::Values> values = co_await reads_->Get(keys);
  CheckEnd(begin, values.status());
  if (!values.ok()) co_return values;
  for (Answer& answer : journal_.answers().OfKeys(keys, *values, {})) Answered(std::move(answer));
  co_return values;
}

runtime::Task<absl::StatusOr<txn::ScanPage>> RecordedSnapshot::Scan(txn::ScanQuery query) {
  return ScanWith(std::move(query), nullptr);
}

runtime::Task<absl::StatusOr<txn::ScanPage>> RecordedSnapshot::ScanWith(txn::ScanQuery query,
                                                                        txn::RowProgramPtr filter) {
  const runtime::MonotonicTime begin = runtime::Now();
  absl::StatusOr<txn::ScanPage> page = co_await ScanFiltered(reads_.get(), query, filter);
  CheckEnd(begin, page.status());
  if (page.ok()) Answered(journal_.answers().OfPage(query, *page, {}, filter != nullptr));
  co_return page;
}

runtime::Task<absl::Status> RecordedSnapshot::ListVersions(storage::VersionQuery query,
                                                           const txn::ShardMap* map) {
  std::vector<storage::KeyVersion> versions;
  txn::VersionReader reader = map != nullptr ? txn::ReadShardsAtOnce(reads_.get(), *map, query)
                                             : txn::VersionReader(reads_.get(), query);
  while (!reader.done()) {
    const runtime::MonotonicTime begin = runtime::Now();
    absl::StatusOr<std::vector<storage::KeyVersion>> page = co_await reader.Next();
    CheckEnd(begin, page.status());
    CO_RETURN_IF_ERROR(page.status());
    std::ranges::move(*page, std::back_inserter(versions));
  }
  const auto precedes = [](const storage::KeyVersion& one, const storage::KeyVersion& other) {
    return std::tie(one.key, other.timestamp) < std::tie(other.key, one.timestamp);
  };
  if (map != nullptr) std::ranges::sort(versions, precedes);
  journal_.answers().FoundVersions(query.ranges.front(), query.after, timestamp(),
                                   std::move(versions));
  co_return absl::OkStatus();
}

void RecordedSnapshot::Answered(Answer answer) {
  // End() reports a snapshot without a timestamp.
  if (reads_->timestamp()) journal_.answers().AnsweredAt(std::move(answer), timestamp());
}

void RecordedSnapshot::CheckEnd(runtime::MonotonicTime begin, const absl::Status& result) {
  journal_.answers().Refused(result);
  const Duration took = runtime::Now() - begin;
  if (!read_max_ || (result.ok() && took <= *read_max_)) return;
  journal_.Wrong(absl::StrCat("LIVENESS: without any fault, a snapshot read took ",
                              runtime::FormatDuration(took), ": ", result.ToString()));
}

void RecordedSnapshot::End() {
  const std::optional<runtime::Timestamp> timestamp = reads_->timestamp();
  if (!timestamp.has_value()) {
    journal_.Wrong("TX-READ-ONLY: a read-only transaction has read, and has no timestamp");
    return;
  }
  journal_.Read(entry_, *timestamp, bound_);
}

void RecordedSnapshot::GiveUp(const absl::Status& why) { journal_.Failed(entry_, why); }

txn::ReadBound SomeBound(WorkloadClient* client, bool single) {
  runtime::Random& random = *client->random;
  const double kind = random.Fraction();
  if (kind < 0.2) return txn::ReadBound::Stale(1ms + random.Exponential(500ms));
  if (kind < 0.4) return txn::ReadBound::Bounded(random.Exponential(1s));
  const std::optional<runtime::Timestamp> last = client->journal->LastCommit();
  if (kind < 0.5 && last.has_value()) return txn::ReadBound::At(*last);
  txn::ReadBound strong = txn::ReadBound::Strong();
  strong.single = single && random.Chance(0.7);
  return strong;
}

runtime::Task<absl::StatusOr<std::vector<txn::ScannedRow>>> ScanAll(
    RecordedTransaction* transaction, KeyRange range, txn::LockMode mode, runtime::Random* random) {
  return ScanAscending(transaction, SomeScan(std::move(range), random), mode);
}

runtime::Task<absl::StatusOr<std::vector<txn::ScannedRow>>> ScanAll(RecordedSnapshot* snapshot,
                                                                    KeyRange range,
                                                                    runtime::Random* random) {
  return ScanAscending(snapshot, SomeScan(std::move(range), random));
}

}  // namespace workload
