// RecordedTransaction and RecordedSnapshot: transactions that record their actions in the journal.
//
//   RecordedTransaction transaction(client, std::nullopt, /*spares_locks=*/false);
//   CO_ASSIGN_OR_RETURN(auto values, co_await transaction.Get(keys, txn::LockMode::kShared));
//   transaction.Saw(checker::Read(key, Number(values[0])));
//   CO_RETURN_IF_ERROR(transaction.Put(key, "7", checker::Write(key, 7)));
//   absl::Status ended = co_await transaction.Commit();
//
// Only the workload can interpret the values that it reads, so it records them by calling Saw().
// All answers, writes and errors also go into the journal's AnswerLog, with no help from it.
#ifndef WORKLOAD_KEYS_RECORDED_H_
#define WORKLOAD_KEYS_RECORDED_H_

#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "runtime/tasks/task.h"
#include "txn/calls/shard_map.h"
#include "txn/gateway/read_only.h"
#include "txn/gateway/transaction.h"
#include "workload/checker/history_builder.h"
#include "workload/keys/answers/answer_log.h"
#include "workload/keys/transaction_workload.h"

namespace workload {

class RecordedTransaction {
 public:
  // `client` must outlive this object. For a retry, pass the `age` of the earlier attempt.
  RecordedTransaction(WorkloadClient* client, std::optional<txn::Age> age, bool spares_locks);

  // Clients pause between steps, sometimes long enough for a node to expire the transaction.
  runtime::Task<absl::StatusOr<txn::ReadResult>> Read(txn::ReadQuery query);
  runtime::Task<absl::StatusOr<txn::Values>> Get(std::vector<Key> keys, txn::LockMode mode);
  runtime::Task<absl::StatusOr<txn::ScanPage>> Scan(txn::ScanQuery query, txn::LockMode mode);
  runtime::Task<absl::StatusOr<std::vector<bool>>> LockExistence(std::vector<Key> keys,
                                                                 bool lock_is_optional);
  // Reads the keys in a snapshot and then locks them, as REPEATABLE READ does. Returns ABORTED if
  // one has changed in between (TX-FIRST-WRITER).
  runtime::Task<absl::Status> LockUnchanged(std::vector<Key> keys, txn::LockMode mode);
  // Reads a strong snapshot under the own writes, as the weaker isolation levels do.
  runtime::Task<absl::Status> ReadSnapshot(txn::ReadQuery query);
  // A read at a point does not see the later writes.
  struct Point {
    txn::ReadPoint point;
    Writes writes;
  };
  Point TakeReadPoint() { return {transaction_->TakeReadPoint(), writes_}; }
  runtime::Task<absl::StatusOr<txn::ReadResult>> ReadAt(Point point, txn::ReadQuery query);
  void Foresee(std::vector<txn::Lock> locks) { transaction_->Foresee(std::move(locks)); }
  // After Speculate(), Saw() may be called only once ConfirmReads() has succeeded.
  void Speculate(txn::Speculation speculation);
  runtime::Task<absl::Status> ConfirmReads();
  void Saw(checker::EventOperation read) { journal_.Did(entry_, std::move(read)); }
  absl::Status Put(Key key, std::string value, checker::EventOperation write);
  // These writes are not recorded in the history.
  absl::Status Put(Key key, std::string value);
  absl::Status Update(Key key, std::string value, txn::ColumnMask columns);
  absl::Status PutAll(const std::map<Key, std::string>& rows);
  absl::Status Delete(Key key);

  // Rolling back does not undo the writes in the history.
  struct Savepoint {
    txn::Transaction::Savepoint number;
    Writes writes;
  };
  Savepoint Save() { return {transaction_->Save(), writes_}; }
  void RollBackTo(const Savepoint& savepoint);

  // Commits, records the outcome in the journal, and returns it.
  runtime::Task<absl::Status> Commit();
  // Abandons the transaction instead of committing, and records `why` as its failure.
  runtime::Task<void> GiveUp(absl::Status why);

  const txn::Age& age() const { return transaction_->age(); }
  bool is_first() const { return age().first == transaction_->id(); }
  // The commit timestamp. Valid after a successful Commit().
  runtime::Timestamp timestamp() const { return timestamp_; }

 private:
  runtime::Task<void> Think();
  // Makes the call. A transaction that has only read must not be aborted (TX-GIVE-WAY).
  runtime::Task<absl::StatusOr<txn::ReadResult>> ReadAsReader(txn::ReadQuery query);
  void CheckReaderGoesOn(bool was_reader, const absl::Status& outcome);
  // Returns null unless the query skips locked keys.
  AnswerLog::SkippingCall BeginSkipping(const txn::ReadQuery& query);
  // Called after a read that must have confirmed the locks of all earlier ones (TX-TRUE-READS).
  void DemandFloors(runtime::Timestamp through);
  std::vector<Answer> AnswersTo(const txn::ReadQuery& query, const txn::ReadResult& result);
  // Records the lock that is due to a read. If the read may skip its lock, `spared_by` is its
  // lowest key. The lock is then due at the commit, unless that key's table has local reads.
  void Claim(txn::Lock lock, const txn::Key* spared_by = nullptr);
  void ClaimFor(const txn::ReadQuery& query, const txn::ReadResult& result,
                const std::vector<Answer>& answers);
  // Narrows the answers of a read that shows only some columns, and adds what they reveal of the
  // rows that earlier such reads have kept back (TX-FOLLOW-BLOCK).
  void ShowColumns(const txn::ReadQuery& query, std::vector<Answer>* answers);
  // Records the answers of one call.
  void Answered(std::vector<Answer> answers);
  runtime::Task<absl::StatusOr<runtime::Timestamp>> RequestCommit();

  WorkloadClient& client_;
  TransactionJournal& journal_;
  AnswerLog& answers_;
  const std::unique_ptr<txn::Transaction> transaction_;
  const TransactionJournal::EntryId entry_;
  const AnswerLog::AttemptId attempt_;
  Writes writes_;
  const bool spares_locks_;
  std::map<Key, Answer> unshown_;
  bool speculates_ = false;
  bool has_read_ = false;
  runtime::Timestamp timestamp_ = runtime::Timestamp::Min();
};

// RunRecorded() runs `body` as a transaction and returns the commit timestamp. It retries a few
// times after aborts. The reads of every attempt must be true (TX-TRUE-READS). It sometimes
// simulates a client that disappears midway, and then returns CANCELLED.
using RecordedBody = std::function<runtime::Task<absl::Status>(RecordedTransaction*)>;
runtime::Task<absl::StatusOr<runtime::Timestamp>> RunRecorded(WorkloadClient* client,
                                                              RecordedBody body,
                                                              bool spares_locks = false);

// A read-only transaction.
class RecordedSnapshot {
 public:
  RecordedSnapshot(WorkloadClient* client, txn::ReadBound bound);

  runtime::Task<absl::StatusOr<txn::Values>> Get(std::vector<Key> keys);
  runtime::Task<absl::StatusOr<txn::ScanPage>> Scan(txn::ScanQuery query);
  // `filter` is null, or keeps the rows that pass PassesFilter().
  runtime::Task<absl::StatusOr<txn::ScanPage>> ScanWith(txn::ScanQuery query,
                                                        txn::RowProgramPtr filter);
  // Reads all pages of a query for one range, which asks for the previous rows. With a map, it
  // reads the shards at once.
  runtime::Task<absl::Status> ListVersions(storage::VersionQuery query, const txn::ShardMap* map);
  void Saw(checker::EventOperation read) { journal_.Did(entry_, std::move(read)); }
  // Call End() if all reads succeeded, and GiveUp() otherwise.
  void End();
  void GiveUp(const absl::Status& why);

  const txn::ReadBound& bound() const { return bound_; }
  runtime::Timestamp timestamp() const { return *reads_->timestamp(); }

 private:
  // Judges the status of a read that has just ended, and enforces ClientTiming::read_max.
  void CheckEnd(runtime::MonotonicTime begin, const absl::Status& result);
  void Answered(Answer answer);

  TransactionJournal& journal_;
  const std::optional<runtime::Duration> read_max_;
  const txn::ReadBound bound_;
  const std::unique_ptr<txn::ReadOnly> reads_;
  const TransactionJournal::EntryId entry_;
};

// Returns a random read bound of any kind. Set `single` if the snapshot will do only one read.
txn::ReadBound SomeBound(WorkloadClient* client, bool single);

// Returns all rows of a range, scanning with a random page size and direction.
runtime::Task<absl::StatusOr<std::vector<txn::ScannedRow>>> ScanAll(
    RecordedTransaction* transaction, KeyRange range, txn::LockMode mode, runtime::Random* random);
runtime::Task<absl::StatusOr<std::vector<txn::ScannedRow>>> ScanAll(RecordedSnapshot* snapshot,
                                                                    KeyRange range,
                                                                    runtime::Random* random);

}  // namespace workload

#endif  // WORKLOAD_KEYS_RECORDED_H_
