// ReferenceWorkload: a foreign key, kept with existence locks (TX-EXISTS).
//
// Clients insert a child if its parent exists, delete a parent together with its child, and update
// parents. No snapshot may have a child without a parent.

#ifndef WORKLOAD_KEYS_TRANSACTIONS_REFERENCES_H_
#define WORKLOAD_KEYS_TRANSACTIONS_REFERENCES_H_

#include "workload/keys/recorded.h"
#include "workload/keys/transaction_workload.h"

namespace workload {

class ReferenceWorkload final : public TransactionWorkload {
 public:
  ReferenceWorkload(TransactionJournal* journal, int shards)
      : TransactionWorkload(journal, shards) {}

  runtime::Task<absl::Status> Prepare(WorkloadClient* client) override;
  runtime::Task<void> Act(WorkloadClient* client) override;
  runtime::Task<absl::Status> ReadAll(WorkloadClient* client) override;

 private:
  Key Parent(int64_t family) const;
  Key Child(int64_t family) const;
  runtime::Task<absl::Status> Change(runtime::Random* random, RecordedTransaction* transaction);
};

}  // namespace workload

#endif  // WORKLOAD_KEYS_TRANSACTIONS_REFERENCES_H_
