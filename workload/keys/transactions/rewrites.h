// RewriteWorkload: large transactions that each rewrite a whole table over all shards (TX-STAGE).
//
// The table's first row names its edition, which determines every other row: its value, its size,
// and whether it exists. So each snapshot must equal one edition exactly. Each writer derives its
// edition from the one that it read, so no edition may have two committed successors.
// A writer may begin with a load in key order, which it then corrects (TX-STAGE-AHEAD, TX-FILE).

#ifndef WORKLOAD_KEYS_TRANSACTIONS_REWRITES_H_
#define WORKLOAD_KEYS_TRANSACTIONS_REWRITES_H_

#include <map>
#include <set>
#include <string>
#include <vector>

#include "workload/keys/transaction_workload.h"

namespace workload {

class RewriteWorkload final : public TransactionWorkload {
 public:
  RewriteWorkload(TransactionJournal* journal, int shards, int64_t rows);

  runtime::Task<absl::Status> Prepare(WorkloadClient* client) override;
  runtime::Task<void> Act(WorkloadClient* client) override;
  runtime::Task<absl::Status> ReadAll(WorkloadClient* client) override;
  bool locks_ranges() const override { return true; }
  runtime::Duration long_pauses() const override { return long_pauses_; }
  absl::Status Judge() override;

 private:
  const Key& RowKey(int64_t row) const { return keys_[static_cast<size_t>(row)]; }
  absl::Status WriteRows(txn::Transaction* transaction, int64_t edition, int64_t count) const;
  runtime::Task<absl::Status> LoadRows(WorkloadClient* client, txn::Transaction* transaction,
                                       int64_t edition) const;
  runtime::Task<absl::Status> Rewrite(WorkloadClient* client, txn::Transaction* transaction,
                                      int64_t edition);
  // Checks that `found` is one whole edition, and returns that.
  int64_t Check(std::vector<txn::ScannedRow> found);
  // Records that an edition has committed.
  void Confirm(int64_t edition);

  const int64_t rows_;
  std::vector<Key> keys_;  // The key of each row.
  int64_t rows_handled_ = 0;
  runtime::Duration long_pauses_{};
  std::map<int64_t, int64_t> based_on_;    // For each edition, the one that its writer read.
  std::map<int64_t, int64_t> successors_;  // The same reversed, for committed editions.
  std::set<int64_t> aborted_;
};

}  // namespace workload

#endif  // WORKLOAD_KEYS_TRANSACTIONS_REWRITES_H_
