// SkippingReads: judges the reads that skip locked keys, by the lock tables during each call.
//
// Such a read returns no values, so the true versions say nothing of it. Its rules are (TX-LOCKS):
//
// - It gets a key only if a leader has had its lock there, in the mode that it asked for.
// - It skips a key only if another transaction has held or awaited a lock that conflicts with that.
// - It does not wait for a key that open transactions have kept from it since the call began.
//
// Concurrency: one thread.
#ifndef WORKLOAD_KEYS_ANSWERS_SKIPPING_READS_H_
#define WORKLOAD_KEYS_ANSWERS_SKIPPING_READS_H_

#include <memory>
#include <vector>

#include "absl/status/status.h"
#include "storage/key_set.h"
#include "txn/kernel/lock.h"
#include "txn/kernel/transaction_id.h"

namespace txn {
class LockTable;
}

namespace workload {

class SkippingReads {
 public:
  // One key of a call, and what the leaders have shown of it.
  struct Wish {
    txn::Lock lock;
    bool was_granted = false;
    bool had_rival = false;
    bool was_always_taken = true;  // By a transaction that is not prepared.
  };
  struct Call {
    txn::TransactionId id;
    // A read may wait while it takes the locks of earlier ones, which were deferred or lost.
    bool may_wait = false;
    std::vector<Wish> wishes = {};
  };

  // Watches the call for as long as the result lives. All leaders must be shown next.
  std::shared_ptr<const Call> Begin(Call call);
  // Judges the answer, which has an entry for each wish. All leaders must have been shown.
  void Answered(const Call& call, const std::vector<bool>& locked);

  // Shows the table of a leader that locks `keys`. A watcher calls it after each change.
  void Show(const txn::LockTable& table, const storage::KeySet& keys);

  // The first violation.
  const absl::Status& status() const { return status_; }

 private:
  void Fail(const Call& call, const char* verb, const Wish& wish, const char* although);

  std::vector<std::weak_ptr<Call>> calls_;
  absl::Status status_;
};

}  // namespace workload

#endif  // WORKLOAD_KEYS_ANSWERS_SKIPPING_READS_H_
