// RegisterWorkload: each transaction reads and writes several registers, with unique values. The
// history must be strictly serializable.
//
// LongForkWorkload: a variant with blind writes of one register and snapshots of all registers. No
// two snapshots may see two writes in opposite orders.
#ifndef WORKLOAD_KEYS_TRANSACTIONS_REGISTERS_H_
#define WORKLOAD_KEYS_TRANSACTIONS_REGISTERS_H_

#include <vector>

#include "workload/keys/recorded.h"
#include "workload/keys/transaction_workload.h"

namespace workload {

class RegisterWorkload : public TransactionWorkload {
 public:
  RegisterWorkload(TransactionJournal* journal, int shards)
      : RegisterWorkload(journal, shards, {}) {}

  runtime::Task<absl::Status> Prepare(WorkloadClient* client) override;
  runtime::Task<void> Act(WorkloadClient* client) override;
  runtime::Task<absl::Status> ReadAll(WorkloadClient* client) override;

 protected:
  struct Mix {
    int keys_per_shard = 2;
    double snapshots = 0.3;
    // The fraction of read-write transactions that make a single write without reading.
    double blind_writes = 0.2;
    int steps_max = 4;
    bool snapshots_of_all = false;
  };
  RegisterWorkload(TransactionJournal* journal, int shards, Mix mix);

 private:
  // One action on a batch of keys.
  struct Step {
    enum class Kind : uint8_t { kRead, kWrite, kReadThenWrite };
    Kind kind = Kind::kRead;
    std::vector<Key> keys;
    txn::LockMode mode = txn::LockMode::kShared;
  };

  std::vector<Key> SomeKeys(runtime::Random* random) const;
  std::vector<Step> SomeSteps(runtime::Random* random) const;
  runtime::Task<absl::Status> Body(std::vector<Step> steps, RecordedTransaction* transaction);
  runtime::Task<absl::Status> Snapshot(WorkloadClient* client, txn::ReadBound bound,
                                       std::vector<Key> keys);

  const Mix mix_;
  std::vector<Key> keys_;
};

class LongForkWorkload final : public RegisterWorkload {
 public:
  LongForkWorkload(TransactionJournal* journal, int shards)
      : RegisterWorkload(journal, shards,
                         {.keys_per_shard = 1,
                          .snapshots = 0.4,
                          .blind_writes = 1,
                          .steps_max = 1,
                          .snapshots_of_all = true}) {}
};

}  // namespace workload

#endif  // WORKLOAD_KEYS_TRANSACTIONS_REGISTERS_H_
