// HolderWorkload: transactions that stay open for seconds while leaders hand over and shards split,
// merge and move (TX-BEQUEST). Run it without faults.
//
// Each client has its own rows, so nothing may abort it, and no other transaction may get one of
// its locks. A commit that overlaps with a change must succeed once it is reopened (TX-REOPEN).

#ifndef WORKLOAD_KEYS_TRANSACTIONS_HOLDERS_H_
#define WORKLOAD_KEYS_TRANSACTIONS_HOLDERS_H_

#include <vector>

#include "workload/keys/transaction_workload.h"

namespace workload {

class HolderWorkload final : public TransactionWorkload {
 public:
  HolderWorkload(TransactionJournal* journal, int shards) : TransactionWorkload(journal, shards) {}

  runtime::Task<absl::Status> Prepare(WorkloadClient* client) override;
  runtime::Task<void> Act(WorkloadClient* client) override;
  runtime::Task<absl::Status> ReadAll(WorkloadClient* client) override;
  absl::Status Judge() override;

 private:
  runtime::Task<absl::Status> Hold(WorkloadClient* client, txn::Transaction* transaction);

  int64_t commits_ = 0;
  int64_t failed_commits_ = 0;
};

}  // namespace workload

#endif  // WORKLOAD_KEYS_TRANSACTIONS_HOLDERS_H_
