// PhantomWorkload: inserts and deletes rows based on scans of ranges that span all shards.
//
// In the "counted" range, every change also updates a counter, and every reader must find it equal
// to the number of rows. In the "limited" range, a writer inserts only after checking that the
// number of rows is below a limit. These writers share no counter, so only gap locks keep the limit
// from being exceeded.
#ifndef WORKLOAD_KEYS_TRANSACTIONS_PHANTOMS_H_
#define WORKLOAD_KEYS_TRANSACTIONS_PHANTOMS_H_

#include <string>
#include <vector>

#include "workload/keys/recorded.h"
#include "workload/keys/transaction_workload.h"

namespace workload {

class PhantomWorkload final : public TransactionWorkload {
 public:
  PhantomWorkload(TransactionJournal* journal, int shards);

  runtime::Task<absl::Status> Prepare(WorkloadClient* client) override;
  runtime::Task<void> Act(WorkloadClient* client) override;
  runtime::Task<absl::Status> ReadAll(WorkloadClient* client) override;
  bool locks_ranges() const override { return true; }

 private:
  // The number of rows and the counter value that one transaction saw.
  struct Sight {
    int64_t rows = 0;
    int64_t counter = 0;
  };
  struct Change {
    bool insert = true;
    Key row = {};       // The key to insert.
    int64_t which = 0;  // Selects the row to delete.
    txn::LockMode mode = txn::LockMode::kShared;
  };

  Change SomeChange(runtime::Random* random, absl::string_view name);
  runtime::Task<absl::Status> ChangeCounted(Change change, runtime::Random* random,
                                            RecordedTransaction* transaction);
  runtime::Task<absl::Status> ChangeLimited(Change change, int64_t* rows, runtime::Random* random,
                                            RecordedTransaction* transaction);
  runtime::Task<void> ActCounted(WorkloadClient* client);
  runtime::Task<void> ActLimited(WorkloadClient* client);
  runtime::Task<absl::Status> Look(WorkloadClient* client, txn::ReadBound bound);
  void CheckCounted(const Sight& sight, absl::string_view where);
  void CheckLimited(int64_t rows, absl::string_view where);

  // Returns a range that covers the rows named `name` in all shards. It may contain other rows too.
  KeyRange RangeOf(absl::string_view name) const;
  static bool IsRow(const Key& key, absl::string_view name);
  static std::vector<txn::ScannedRow> OnlyRows(std::vector<txn::ScannedRow> rows,
                                               absl::string_view name);

  const Key counter_;
};

}  // namespace workload

#endif  // WORKLOAD_KEYS_TRANSACTIONS_PHANTOMS_H_
