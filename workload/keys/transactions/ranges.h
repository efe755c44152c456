// RangeWorkload: transactions scan ranges of registers and write within and beyond them. Snapshots
// read several ranges, with pauses in between.
//
// A scan is recorded as a read of every register in its range, also of those without a row. The
// checker therefore finds a skipped row, a phantom, and a snapshot that is not of one moment.
#ifndef WORKLOAD_KEYS_TRANSACTIONS_RANGES_H_
#define WORKLOAD_KEYS_TRANSACTIONS_RANGES_H_

#include <vector>

#include "absl/status/status.h"
#include "runtime/tasks/task.h"
#include "workload/keys/recorded.h"
#include "workload/keys/transaction_workload.h"

namespace workload {

class RangeWorkload final : public TransactionWorkload {
 public:
  RangeWorkload(TransactionJournal* journal, int shards);

  runtime::Task<absl::Status> Prepare(WorkloadClient* client) override;
  runtime::Task<void> Act(WorkloadClient* client) override;
  runtime::Task<void> WriteFrom(WorkloadClient* client, Key key) override;
  runtime::Task<absl::Status> ReadAll(WorkloadClient* client) override;
  bool locks_ranges() const override { return true; }

 private:
  using Run = std::vector<Key>;  // Consecutive registers, at least one.

  Run SomeRun(runtime::Random* random, int64_t length_max) const;
  runtime::Task<absl::Status> Update(WorkloadClient* client, std::vector<Run> reads,
                                     std::vector<Key> writes);
  runtime::Task<absl::Status> Snapshot(WorkloadClient* client, txn::ReadBound bound,
                                       std::vector<Run> reads);

  std::vector<Key> keys_;  // Sorted.
};

}  // namespace workload

#endif  // WORKLOAD_KEYS_TRANSACTIONS_RANGES_H_
