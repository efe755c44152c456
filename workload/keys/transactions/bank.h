// BankWorkload: transfers between accounts in all shards. Every read of all accounts, with locks or
// in a snapshot of any age, must see the same total. No account may appear, vanish or be overdrawn.
// This also holds for a transaction that then fails to commit (TX-TRUE-READS).
//
// Each balance carries a unique tag, so the transfers are also checked as a history of registers.
#ifndef WORKLOAD_KEYS_TRANSACTIONS_BANK_H_
#define WORKLOAD_KEYS_TRANSACTIONS_BANK_H_

#include <vector>

#include "workload/keys/recorded.h"
#include "workload/keys/transaction_workload.h"

namespace workload {

class BankWorkload final : public TransactionWorkload {
 public:
  BankWorkload(TransactionJournal* journal, int shards);

  runtime::Task<absl::Status> Prepare(WorkloadClient* client) override;
  runtime::Task<void> Act(WorkloadClient* client) override;
  runtime::Task<absl::Status> ReadAll(WorkloadClient* client) override;

 private:
  struct Transfer {
    Key from;
    Key to;
    int64_t amount = 0;
    txn::LockMode mode = txn::LockMode::kExclusive;
  };
  // The result of reading all accounts.
  struct Sight {
    int accounts = 0;
    int64_t total = 0;
  };

  Transfer SomeTransfer(runtime::Random* random) const;
  runtime::Task<absl::Status> Fill(RecordedTransaction* transaction);
  runtime::Task<absl::Status> Pay(Transfer transfer, RecordedTransaction* transaction);
  runtime::Task<absl::Status> Count(RecordedTransaction* transaction);
  runtime::Task<absl::Status> CountInSnapshot(WorkloadClient* client, txn::ReadBound bound);
  void CheckSight(const Sight& sight, absl::string_view where);

  std::vector<Key> accounts_;
};

}  // namespace workload

#endif  // WORKLOAD_KEYS_TRANSACTIONS_BANK_H_
