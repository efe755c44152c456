// DueLocks: the protection that is due to each read, whatever the gateway has asked for or noted.
//
// A read is due a lock on its keys, gaps and columns, at whichever leader serves them. A leader
// without that lock leaves a *gap*, which begins at its *floor*: its writes go above that. The gap
// closes when the lock is taken again. No transaction may rely on a timestamp in an open gap, and
// no snapshot may lie above a floor. So a missing protection fails a run even if no writer uses it.
//
// A lock may be lost at any moment. So a timestamp that a client relies on needs a floor or a
// promise even where the lock is held.
//
// The clients report their reads, and a watcher shows each leader whose state has changed.
//
// Concurrency: one thread.
#ifndef WORKLOAD_KEYS_ANSWERS_DUE_LOCKS_H_
#define WORKLOAD_KEYS_ANSWERS_DUE_LOCKS_H_

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "runtime/base/time.h"
#include "storage/ids.h"
#include "storage/key_set.h"
#include "txn/kernel/lock.h"
#include "txn/kernel/transaction_id.h"

namespace txn {
class LockTable;
}

namespace workload {

class DueLocks {
 public:
  using Reader = size_t;
  // The moment from which a lock is due.
  enum class From : uint8_t {
    kRead,
    kConfirmation,  // The read is speculative. A commit confirms it too.
    kCommit,        // The lock may be deferred until a commit with writes.
    kSafeTime,      // Likewise, and a safe time ahead may replace it for good.
  };
  struct Gap {
    storage::KeySet keys;
    runtime::Timestamp floor;
    storage::GroupId group;

    // Returns the violation of `rule` by one who `relies` on the timestamp `at`.
    absl::Status Violation(const char* rule, const std::string& relies,
                           runtime::Timestamp at) const;
  };
  // What the watcher sees of a replica with a lock table.
  class Leader {
   public:
    virtual ~Leader() = default;
    virtual bool Holds(const txn::TransactionId& id, const txn::Lock& lock) const = 0;
    // Whether it has begun the commit that it was asked for, and has freed no lock early.
    virtual bool Commits(const txn::TransactionId& id) const = 0;
    // Its floor rises to this if it takes the transaction's locks away (TX-PROMISE).
    virtual runtime::Timestamp PromisedTo(const txn::TransactionId& id) const = 0;

    const txn::LockTable* table = nullptr;
    storage::GroupId group;
    uint64_t round = 0;  // The round of its ballot.
    storage::KeySet keys;
    bool serves = false;
    runtime::Timestamp floor;
  };

  // --- For clients; `now` is the true time ---

  void Add(Reader reader, const txn::TransactionId& id, txn::Lock lock, From from,
           runtime::Timestamp now);
  void Confirm(Reader reader);
  // The reader asks to commit under `id`, which is new after a reopening.
  void Commits(Reader reader, const txn::TransactionId& id, runtime::Timestamp now);
  void Committed(const txn::TransactionId& id, runtime::Timestamp at);
  void End(Reader reader) { readers_.erase(reader); }
  void AddSnapshot(storage::KeyRange range, runtime::Timestamp at);
  // The reader has just been told that its reads hold `through` a timestamp.
  void DemandFloor(Reader reader, runtime::Timestamp through, const Leader& leader);
  // Returns the reader's open gap with the lowest floor.
  std::optional<Gap> LowestGap(Reader reader) const;

  // --- For the watcher ---

  // Returns whether more has become due, so that it must show all leaders.
  bool TakeNews() { return std::exchange(news_, false); }
  bool idle() const { return readers_.empty() && snapshots_.empty(); }
  void Show(const Leader& leader, runtime::Timestamp now);

  // The first violation.
  const absl::Status& status() const { return status_; }

 private:
  struct Due {
    txn::Lock lock;
    From from;
    std::vector<Gap> gaps = {};
  };
  struct Claims {
    txn::TransactionId id;
    runtime::Timestamp active_at;
    std::vector<Due> dues = {};
    std::map<storage::GroupId, uint64_t> commits_in = {};  // The round of each such leader.
  };

  // Returns whether the commit has just begun at this leader.
  bool NoteCommit(const Leader& leader, Claims* claims);
  static void Compare(const Leader& leader, const txn::TransactionId& id, runtime::Timestamp floor,
                      Due* due);

  std::map<Reader, Claims> readers_;
  std::vector<std::pair<storage::KeyRange, runtime::Timestamp>> snapshots_;
  bool news_ = false;
  absl::Status status_;
};

}  // namespace workload

#endif  // WORKLOAD_KEYS_ANSWERS_DUE_LOCKS_H_
