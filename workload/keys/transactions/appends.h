// AppendWorkload: each row holds a list, and each transaction reads and appends to several lists.
// The history must be strictly serializable. Every read reveals the order of a list's writes, so
// this workload detects the most anomalies.
#ifndef WORKLOAD_KEYS_TRANSACTIONS_APPENDS_H_
#define WORKLOAD_KEYS_TRANSACTIONS_APPENDS_H_

#include <cstdint>
#include <vector>

#include "workload/keys/recorded.h"
#include "workload/keys/transaction_workload.h"

namespace workload {

class AppendWorkload final : public TransactionWorkload {
 public:
  // With kOneHotList, most transactions begin with the same list, and many follow the commits that
  // are only proposed there (TX-FOLLOW).
  enum class Spread : uint8_t { kEven, kOneHotList };

  AppendWorkload(TransactionJournal* journal, int shards, Spread spread = Spread::kEven);

  runtime::Task<absl::Status> Prepare(WorkloadClient* client) override;
  runtime::Task<void> Act(WorkloadClient* client) override;
  runtime::Task<absl::Status> ReadAll(WorkloadClient* client) override;

 private:
  // Holds one active list. A full list is replaced by a new one.
  struct Slot {
    Key key;
    int appended = 0;
    int lists = 0;
  };
  struct Step {
    Key key;
    bool append = false;
    bool tells_read = false;  // If true, an append also records the list that it read.
    txn::LockMode mode = txn::LockMode::kShared;
    bool follows = false;  // The read may return the list of a proposed commit.
  };

  void NewList(size_t slot);
  std::vector<Step> SomeSteps(runtime::Random* random);
  Step HotStep(runtime::Random* random);
  runtime::Task<void> RunSteps(WorkloadClient* client, std::vector<Step> steps);
  runtime::Task<absl::Status> Body(std::vector<Step> steps, RecordedTransaction* transaction);
  runtime::Task<absl::Status> Snapshot(WorkloadClient* client, txn::ReadBound bound,
                                       std::vector<Key> keys);

  const Spread spread_;
  std::vector<Slot> slots_;
  std::vector<Key> all_keys_;
};

}  // namespace workload

#endif  // WORKLOAD_KEYS_TRANSACTIONS_APPENDS_H_
