// ExternalWorkload: tests external consistency (TX-EXTERNAL) with chains of writes by different
// clients. Each write starts after its client learns, outside the database, that the previous write
// was acknowledged. The timestamps must ascend. Any snapshot that contains a write must contain the
// previous one. A strong read that starts after a write was acknowledged must see it.
#ifndef WORKLOAD_KEYS_TRANSACTIONS_EXTERNAL_CHAINS_H_
#define WORKLOAD_KEYS_TRANSACTIONS_EXTERNAL_CHAINS_H_

#include <map>
#include <optional>
#include <string>
#include <vector>

#include "workload/keys/recorded.h"
#include "workload/keys/transaction_workload.h"

namespace workload {

class ExternalWorkload final : public TransactionWorkload {
 public:
  ExternalWorkload(TransactionJournal* journal, int shards);

  runtime::Task<absl::Status> Prepare(WorkloadClient* client) override;
  runtime::Task<void> Act(WorkloadClient* client) override;
  runtime::Task<absl::Status> ReadAll(WorkloadClient* client) override;

 private:
  // An acknowledged write, which one client reports to the next.
  struct Told {
    Key key = {};
    int64_t tag = 0;
    runtime::Timestamp timestamp = runtime::Timestamp::Min();
  };
  struct Link {
    std::optional<Told> after;
    // Unset if the write was never acknowledged. It may still have committed.
    std::optional<runtime::Timestamp> timestamp;
  };
  using Seen = std::map<Key, int64_t>;  // The tag read from each key; 0 for a missing row.

  Key SomeKey(runtime::Random* random) const;
  runtime::Task<void> Write(WorkloadClient* client);
  runtime::Task<absl::Status> Put(Key key, std::optional<Told> after, int64_t* tag,
                                  RecordedTransaction* transaction);
  runtime::Task<absl::Status> Look(WorkloadClient* client, txn::ReadBound bound);
  // Returns true if `seen` contains the write `told`, or a later write to the same key.
  bool Reaches(const Seen& seen, const Told& told) const;
  void CheckSeen(const Seen& seen, runtime::Timestamp at);

  std::vector<Key> keys_;
  std::optional<Told> last_;
  std::map<int64_t, Link> links_;  // Keyed by the write's tag.
};

}  // namespace workload

#endif  // WORKLOAD_KEYS_TRANSACTIONS_EXTERNAL_CHAINS_H_
