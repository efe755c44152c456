// LockTable: the held and requested locks of one group (TX-LOCKS).
//
// Place:       used only by the participant at the group's leader. It lives for one ballot
//              (TX-EPOCH). The next leader starts with an empty table and restores the write locks
//              of prepared transactions from the log.
// Two-phase:   a transaction adds locks until it ends, then releases them together. A request is
//              granted as a whole, when no other transaction holds a conflicting lock and no older
//              transaction waits for one.
// Passing:     a request does not stand behind a waiter that waits for a lock of the requester.
//              LetPass() undoes longer cycles that only the order of the queue closes.
// Waiting:     a request with kWait takes no lock away. Such waits can form cycles, which the
//              caller must find with WaitersFor() and break (TX-DEADLOCK).
// Wound-wait:  a request with kWound wounds all younger, unprepared holders of conflicting locks. A
//              wounded transaction loses all its locks in this table at once. Its later requests
//              are refused with the reason, until Release(). If all requests wound, they wait only
//              for older or prepared transactions, so there are no cycles.
// States:
//                  Acquire()             MarkPrepared()           Release()
//      unknown --------------> active -----------------> prepared ----------> unknown
//         |                      |    Release() (abort, or commit in one group)  ^
//         |                      +-----------------------------------------------+
//         | Restore()            | an older one wounds it                        |
//         +----> prepared        +----------------------> wounded ---------------+
// Invariants:  (1) No two transactions hold conflicting locks. (2) No waiting request could be
//              granted. (3) A request stands only behind older waiters. (4) A prepared transaction
//              never waits and is never wounded. Across groups the caller must ensure (4): no group
//              may prepare a transaction that still waits for a lock in another group.
// Starvation:  impossible. A waiting request gains no younger blocker, apart from a limited number
//              that LetPass() admits. A retry keeps its age, so it eventually becomes the oldest.
// Time:        used only to report how long a lock was held or awaited (TX-WHY). The caller
//              implements timeouts with CancelRequest().
// Crash:       the table is lost. Holders of read locks detect this by the new ballot (TX-EPOCH).
// Concurrency: one loop. After each change, call TakeEffects() before suspending.
// Paper:       Rosenkrantz, Stearns, Lewis: System Level Concurrency Control for Distributed
//              Database Systems (TODS 1978), wound-wait; Corbett et al. 2012, 4.2.1. Differences:
//              update locks; batched requests; write locks are taken before the prepare.
#ifndef TXN_KERNEL_LOCK_TABLE_H_
#define TXN_KERNEL_LOCK_TABLE_H_

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <vector>

#include "absl/functional/function_ref.h"
#include "txn/kernel/lock.h"
#include "txn/kernel/lock_conflict.h"
#include "txn/kernel/lock_records.h"
#include "txn/kernel/lock_segments.h"
#include "txn/kernel/options.h"
#include "txn/kernel/transaction_id.h"

namespace txn {

enum class LockAnswer : uint8_t {
  kGranted,     // All requested locks are held.
  kWaits,       // The request is queued. LockEffects will report its result.
  kWounded,     // Refused: WoundOf() says why.
  kPrepared,    // Refused: a prepared transaction takes no more locks.
  kOverloaded,  // Refused: the table is full. Nothing changed, and the caller may retry.
};
const char* LockAnswerName(LockAnswer answer);

// What a request does about younger holders. With kWait, the caller must break deadlocks.
// kPass is kWait followed by LetPass().
enum class OnConflict : uint8_t { kWound, kWait, kPass };

// The effects on other requests and transactions since the last TakeEffects(). Each list is in
// chronological order.
struct LockEffects {
  struct Ended {
    RequestId request;
    TransactionId transaction;
  };
  std::vector<LockConflict> wounded;  // Each `loser` was wounded and lost its locks.
  std::vector<Ended> ended;           // Waiting requests whose transaction was wounded or released.
  std::vector<RequestId> granted;     // Waiting requests that are now granted.
};

// A held lock, as ListLocks() reports it.
struct LockView {
  TransactionId transaction;
  Age age;
  Lock lock;
  MonotonicTime since;
  bool prepared = false;
};

// A waiting request, as ListWaits() reports it.
struct WaitView {
  RequestId request;
  TransactionId transaction;
  Age age;
  std::vector<Lock> wants;
  MonotonicTime since;
  std::vector<TransactionId> waits_for;  // The blockers.
};

// How much of a waiting request a view shows.
struct WaitLimits {
  size_t wants = SIZE_MAX;
  size_t holders = SIZE_MAX;  // The blockers that hold a lock.
  size_t waiters = SIZE_MAX;  // The blockers before it in a queue, from the head on.
  // The search for each kind of blocker ends after this many segments and entries, unless no
  // blocker has been found yet.
  size_t steps = SIZE_MAX;
};

// An edge of the wait-for graph: a request that waits for a given transaction.
struct WaitEdge {
  RequestId request;
  TransactionId waiter;
  Age age;
  bool passable = false;  // Only the order of the queue makes it wait, so LetPass() ends the wait.
};

class LockTable {
 public:
  explicit LockTable(LockTableOptions options) : options_(options), segments_(options.words_max) {}
  LockTable(const LockTable&) = delete;
  LockTable& operator=(const LockTable&) = delete;

  // --- Events ---

  // Requests locks, all or none. The age from the attempt's first call is kept. A held lock may be
  // requested again, also in a stronger mode. CHECKs that no waiting request has this id.
  LockAnswer Acquire(RequestId request, const TransactionId& transaction, const Age& age,
                     std::vector<Lock> wants, MonotonicTime now,
                     OnConflict on_conflict = OnConflict::kWound);
  // Does what Acquire() would, if that grants the locks and has no effect on any other request.
  // Otherwise changes nothing, and returns false.
  [[nodiscard]] bool GrantAtOnce(const TransactionId& transaction, const Age& age,
                                 const std::vector<Lock>& wants, MonotonicTime now);
  // Grants the locks only if that needs no wait and no wound. It ignores the table's limits, and
  // also serves a prepared transaction.
  [[nodiscard]] bool TryAcquire(const TransactionId& transaction, const Age& age,
                                std::vector<Lock> wants, MonotonicTime now);
  // Protects the transaction from wounds. Returns false if it is already wounded, waits for a lock,
  // or holds no lock here.
  [[nodiscard]] bool MarkPrepared(const TransactionId& transaction);
  // Frees a finished transaction's locks, ends its requests and forgets it.
  void Release(const TransactionId& transaction, MonotonicTime now);
  // Cancels a waiting request and returns the conflict that blocked it. Returns nullopt if the
  // request was already granted or has ended.
  std::optional<LockConflict> CancelRequest(RequestId request, MonotonicTime now);
  // Puts a waiting request ahead of the others, except those passed `passes_max` times already.
  void LetPass(RequestId request, MonotonicTime now);
  // Returns the conflict that blocks a request, or nullopt if it is not waiting.
  std::optional<LockConflict> WhyWaits(RequestId request, MonotonicTime now) const;
  // Restores a prepared transaction's exclusive locks from the log, before any request of the
  // ballot. CHECKs that the transaction is new here and that the locks are free.
  void Restore(const TransactionId& transaction, const Age& age,
               const std::vector<KeyRange>& exclusive, MonotonicTime now);

  LockEffects TakeEffects();

  // --- Queries ---

  // Whether the transaction holds `lock`, or a stronger one, on the whole range. A prepare or a
  // single-group commit checks this for each lock that it relies on.
  bool Holds(const TransactionId& transaction, const Lock& lock) const;
  // Returns what the transaction's locks amount to on this key, or nullopt if it has none there.
  std::optional<LockStrength> StrengthOn(const TransactionId& transaction, const Key& key) const;
  // Returns the transaction's locks as requested, if any. Valid until the next call.
  const std::vector<HeldLock>& HeldBy(const TransactionId& transaction) const;
  // Returns why the transaction was wounded, or null if it is unwounded or unknown. Valid until the
  // next call.
  const LockConflict* WoundOf(const TransactionId& transaction) const;
  bool prepared(const TransactionId& transaction) const;
  // Whether the transaction lacks `lock`, and an unprepared one holds or awaits a conflicting lock.
  // With `passes`, a waiter for a free key does not count if a request with kPass would go ahead.
  bool IsContended(const TransactionId& transaction, const Lock& lock, bool passes) const;
  // Whether a prepared transaction holds an exclusive lock on some of these keys.
  bool IsBeingCommitted(const KeyRange& range) const;

  // Returns the transaction's waiting requests. Valid until the next call.
  const std::vector<RequestId>& RequestsOf(const TransactionId& transaction) const;
  // Returns the transaction's waiting request for exactly these locks, if there is one.
  std::optional<RequestId> FindRequest(const TransactionId& transaction,
                                       const std::vector<Lock>& wants) const;

  // --- The wait-for graph (TX-DEADLOCK) ---

  // Lists the requests that wait for a lock that the transaction holds.
  std::vector<WaitEdge> WaitersFor(const TransactionId& holder) const;
  // Lists the requests that stand behind a waiting one. It may leave out those that also wait for a
  // lock of `known`, so that a search passes a long queue only once.
  std::vector<WaitEdge> WaitersBehind(RequestId request, const TransactionId& known = {}) const;
  // Returns why the edge's request waits for `blocker`, or nullopt if there is no such edge now.
  std::optional<LockConflict> WhyWaitsFor(const WaitEdge& edge, const TransactionId& blocker,
                                          MonotonicTime now) const;

  // --- Views ---

  // Lists up to `locks_max` held locks, ordered by transaction.
  std::vector<LockView> ListLocks(size_t locks_max) const;
  // Lists up to `requests_max` waiting requests by id. Each has up to `waits_for_max` holders and
  // as many waiters as its blockers, oldest first.
  std::vector<WaitView> ListWaits(size_t requests_max, size_t waits_for_max) const;

  // With these three, a caller reads a large table in steps, between which the table may change.
  // Returns the next transaction in the order of ids, or the first if `after` is nullopt.
  std::optional<TransactionId> TransactionAfter(const std::optional<TransactionId>& after) const;
  // Appends up to `locks_max` of the locks that the transaction holds.
  void AppendLocks(const TransactionId& transaction, size_t locks_max,
                   std::vector<LockView>* views) const;
  // Returns the transaction's first waiting request, if any. Its blockers begin with the holders.
  // Adds the number of segments and entries that it has passed to `*steps`.
  std::optional<WaitView> WaitOf(const TransactionId& transaction, const WaitLimits& limits,
                                 size_t* steps) const;

  // The number of transactions that hold locks, wait, or were wounded.
  size_t transactions() const { return owners_.size(); }
  size_t waiting() const { return waiters_.size(); }
  // The number of locks held or waited for.
  size_t locks() const { return locks_; }
  const LockSegments& segments() const { return segments_; }
  const LockCounts& counts() const { return counts_; }

 private:
  // The conflicts that a new request meets.
  struct Obstacles {
    bool must_wait = false;           // An older or prepared transaction blocks it.
    std::vector<LockOwner*> victims;  // Holders to be wounded, the oldest first.
    size_t growth_max = 0;            // An upper bound on the segment entries it adds.
  };
  struct Blocker {
    const LockOwner* owner;
    const LockWaiter* waiter;  // Null if the blocker holds the lock.
  };

  Obstacles Survey(const LockOwner& owner, const std::vector<Lock>& wants) const;
  // Whether a waiting request must keep waiting.
  bool IsBlocked(const LockOwner& owner, const std::vector<Lock>& wants, bool passes = false) const;
  // Whether a request of `owner` for `strength` stands behind any waiter of the segment.
  bool OlderWaits(const LockSegments::Segment& segment, const LockOwner& owner,
                  LockStrength strength, bool passes) const;
  // Whether a conflicting request of the younger `owner` goes ahead of `waiter`.
  bool Passes(const LockOwner& owner, bool passes, const LockWaiter& waiter) const;
  // Whether `holder` holds a lock that `waiter` waits for.
  bool HoldsUp(const LockOwner& holder, const LockWaiter& waiter) const;
  bool IsPassable(const LockOwner& owner) const { return owner.passed < options_.passes_max; }
  bool MayWound(const LockOwner& requester, const LockOwner& holder) const;
  bool IsFull(size_t wants, size_t growth_max) const;
  // Moves the locks out of a vector that is not const.
  template <typename Locks>
  void Hold(LockOwner* owner, Locks&& locks, MonotonicTime now);
  // Forgets the locks that a wider lock of the same owner covers (TX-ESCALATE).
  void Absorb(LockOwner* owner);
  void Wait(RequestId request, LockOwner* owner, std::vector<Lock> wants, MonotonicTime now);

  // Removes all locks and requests of `owner`, and appends their ranges to `freed`.
  void Strip(LockOwner* owner, std::vector<KeyRange>* freed);
  void StopWaiting(LockWaiter* waiter, std::vector<KeyRange>* freed);
  void Wound(LockOwner* victim, LockConflict why, std::vector<KeyRange>* freed);
  // Grants the waiting requests on the freed ranges that are no longer blocked.
  void GrantOn(std::vector<KeyRange> freed, MonotonicTime now);
  // Appends the ranges that `owner` waits for. With a new lock, it may pass more waiters there.
  void AddWantedRanges(const LockOwner& owner, std::vector<KeyRange>* ranges) const;
  std::vector<LockWaiter*> FirstInLine(const std::vector<KeyRange>& freed);
  void ForgetIfIdle(LockOwner* owner);

  enum class Blocking : uint8_t { kHolders, kWaiters };
  enum class GoOn : uint8_t { kInSegment, kInNextSegment, kNo };
  // Visits one kind of the request's blockers, segment by segment, and in each the oldest first.
  // Asks `may_step` before each segment and each entry, and ends if that returns false.
  void VisitBlockers(const LockWaiter& waiter, Blocking kind, absl::FunctionRef<bool()> may_step,
                     absl::FunctionRef<GoOn(const Blocker&)> visit) const;
  // Returns the distinct blockers, oldest first.
  std::vector<Blocker> BlockersOf(const LockWaiter& waiter, const WaitLimits& limits,
                                  size_t* steps) const;
  // The older owner comes first. An owner's held lock precedes its waiting requests.
  static bool Precedes(const Blocker& a, const Blocker& b);
  LockConflict WhyWounded(const LockOwner& victim, const LockOwner& winner,
                          const std::vector<Lock>& wants, MonotonicTime now) const;
  LockConflict WhyWaited(const LockWaiter& waiter, MonotonicTime now) const;
  // Returns the first conflict between the request and the blocker, if there is one.
  static std::optional<LockConflict> ConflictWith(const LockWaiter& waiter, const Blocker& blocker,
                                                  MonotonicTime now);
  const LockOwner* Find(const TransactionId& transaction) const;

  const LockTableOptions options_;
  LockSegments segments_;
  // The segments point to these records, so their addresses must be stable.
  std::map<TransactionId, LockOwner> owners_;
  std::map<RequestId, LockWaiter> waiters_;
  size_t locks_ = 0;  // Invariant: the number of locks in owners_ and waiters_.
  // The wounded transactions whose full reason is still kept, by wound number.
  std::map<uint64_t, LockOwner*> wounds_;
  uint64_t last_wound_ = 0;
  LockEffects effects_;
  LockCounts counts_;
};

}  // namespace txn

#endif  // TXN_KERNEL_LOCK_TABLE_H_
