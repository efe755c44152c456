// WriteSkewWorkload: pairs of on-call doctors, stored in different shards. A doctor goes off call
// only after reading that the other is on call, so one of each pair must always be on call. Write
// skew would let both go off call concurrently.
#ifndef WORKLOAD_KEYS_TRANSACTIONS_WRITE_SKEW_H_
#define WORKLOAD_KEYS_TRANSACTIONS_WRITE_SKEW_H_

#include <array>
#include <vector>

#include "workload/keys/recorded.h"
#include "workload/keys/transaction_workload.h"

namespace workload {

class WriteSkewWorkload final : public TransactionWorkload {
 public:
  WriteSkewWorkload(TransactionJournal* journal, int shards);

  runtime::Task<absl::Status> Prepare(WorkloadClient* client) override;
  runtime::Task<void> Act(WorkloadClient* client) override;
  runtime::Task<absl::Status> ReadAll(WorkloadClient* client) override;

 private:
  using Pair = std::array<Key, 2>;

  runtime::Task<absl::Status> Fill(RecordedTransaction* transaction);
  // Toggles doctor `which` of the pair, but goes off call only if the other doctor is on call.
  runtime::Task<absl::Status> Change(Pair pair, size_t which, bool one_by_one,
                                     RecordedTransaction* transaction);
  runtime::Task<absl::Status> Look(WorkloadClient* client, txn::ReadBound bound, Pair pair);

  std::vector<Pair> pairs_;
};

}  // namespace workload

#endif  // WORKLOAD_KEYS_TRANSACTIONS_WRITE_SKEW_H_
