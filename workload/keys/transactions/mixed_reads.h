// MixedReadWorkload: transactions read in every way that a gateway offers, and insert, update and
// delete a few rows. About half of the keys are absent at any time.
//
// The keys form columns, with one key of a column in each shard. A transaction mostly stays in one
// column, so that its reads meet both halves of another's writes. The workload has no invariant of
// its own: the AnswerLog judges it.
#ifndef WORKLOAD_KEYS_TRANSACTIONS_MIXED_READS_H_
#define WORKLOAD_KEYS_TRANSACTIONS_MIXED_READS_H_

#include <cstdint>
#include <vector>

#include "absl/status/status.h"
#include "runtime/base/random.h"
#include "runtime/tasks/task.h"
#include "workload/keys/recorded.h"
#include "workload/keys/transaction_workload.h"

namespace workload {

class MixedReadWorkload final : public TransactionWorkload {
 public:
  MixedReadWorkload(TransactionJournal* journal, int shards)
      : TransactionWorkload(journal, shards) {}

  runtime::Task<absl::Status> Prepare(WorkloadClient* client) override;
  runtime::Task<void> Act(WorkloadClient* client) override;
  runtime::Task<void> WriteFrom(WorkloadClient* client, Key key) override;
  runtime::Task<absl::Status> ReadAll(WorkloadClient* client) override;
  bool locks_ranges() const override { return true; }

 private:
  // What the steps of one attempt share.
  struct Attempt {
    WorkloadClient* client;
    RecordedTransaction* transaction;
    int64_t column;
    bool speculates;
  };

  Key SomeKey(runtime::Random* random, int64_t column) const;
  std::vector<Key> SomeKeys(runtime::Random* random, int64_t column) const;
  txn::ScanQuery SomeRange(runtime::Random* random, int64_t column) const;
  txn::ReadQuery SomeQuery(const Attempt& attempt) const;

  runtime::Task<absl::Status> RunBlock(Attempt attempt);
  // Only reads, with pauses. It seldom writes in the end.
  runtime::Task<absl::Status> RunReader(Attempt attempt);
  // Imitates a single statement, which shows nothing before it has committed or confirmed.
  runtime::Task<absl::Status> RunStatement(Attempt attempt);
  runtime::Task<absl::Status> ReadSome(Attempt attempt);
  // Makes several plain reads in one shard, which may defer their locks.
  runtime::Task<absl::Status> ReadInARun(Attempt attempt);
  absl::Status Write(const Attempt& attempt, Key key);
  absl::Status WriteColumn(const Attempt& attempt);
  runtime::Task<absl::Status> WriteAlone(Attempt attempt, Key key);
  runtime::Task<absl::Status> Look(WorkloadClient* client, txn::ReadBound bound,
                                   txn::ScanQuery query);
  runtime::Task<void> ListChanges(WorkloadClient* client);
};

}  // namespace workload

#endif  // WORKLOAD_KEYS_TRANSACTIONS_MIXED_READS_H_
