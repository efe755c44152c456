// DropWorkload: loads small tables, deletes each as a range, and reads them meanwhile (TX-DROP).
//
// Each row is deleted once, at a timestamp that no client knows. That lies after the first request
// to delete its table, and before the first reply. Every read narrows those bounds, whether it
// takes a snapshot, locks or versions. A row that is found after it was gone, or is missed before,
// makes the bounds cross.
#ifndef WORKLOAD_KEYS_TRANSACTIONS_DROPS_H_
#define WORKLOAD_KEYS_TRANSACTIONS_DROPS_H_

#include <cstdint>
#include <deque>
#include <map>
#include <vector>

#include "absl/status/status.h"
#include "runtime/base/time.h"
#include "runtime/tasks/task.h"
#include "workload/keys/transaction_workload.h"

namespace workload {

class DropWorkload final : public TransactionWorkload {
 public:
  DropWorkload(TransactionJournal* journal, int shards) : TransactionWorkload(journal, shards) {}

  runtime::Task<absl::Status> Prepare(WorkloadClient* client) override { return Load(client); }
  runtime::Task<void> Act(WorkloadClient* client) override;
  runtime::Task<absl::Status> ReadAll(WorkloadClient* client) override;
  // Each read is judged at once.
  absl::Status Judge() override { return absl::OkStatus(); }

 private:
  // What is known of a row: it existed up to `found`, and no longer at `missed`.
  struct Life {
    runtime::Timestamp found;
    runtime::Timestamp missed = runtime::Timestamp::Max();
  };
  struct Table {
    KeyRange range;
    runtime::Timestamp loaded;
    std::map<Key, Life> rows;
    bool is_doomed = false;  // Its deletion has been requested.
    bool is_gone = false;
  };

  runtime::Task<absl::Status> Load(WorkloadClient* client);
  runtime::Task<absl::Status> Drop(WorkloadClient* client, Table* table);
  runtime::Task<absl::Status> ReadSnapshot(WorkloadClient* client, Table* table,
                                           txn::ReadBound bound);
  runtime::Task<absl::Status> ReadLocked(WorkloadClient* client, Table* table);
  runtime::Task<absl::Status> ReadVersions(WorkloadClient* client, Table* table);
  void Observe(Table* table, const Key& key, runtime::Timestamp at, bool exists);
  void ObserveAll(Table* table, const std::vector<txn::ScannedRow>& rows, runtime::Timestamp at);

  int64_t loads_ = 0;
  std::deque<Table> tables_;  // Those whose load is known to have committed. None is removed.
};

}  // namespace workload

#endif  // WORKLOAD_KEYS_TRANSACTIONS_DROPS_H_
