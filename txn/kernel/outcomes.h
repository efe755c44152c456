// Outcomes: the in-memory part of a group's record of transaction outcomes (TX-ONCE).
//
// Place:       part of ShardState at every replica. ShardState writes its changes to the store.
// In memory:   the outcomes with the highest ids, and the groups that still need each outcome.
//              Other outcomes are only in the store; Find() says when to look there. All changes
//              since Written() stay in memory, so no answer depends on when the store is updated.
// Forgetting:  an outcome is kept until no group needs it and `forgotten_before` has passed its
//              transaction's start time. A transaction that began before that mark gets no new
//              outcome, so a forgotten commit can neither abort nor commit again. The mark advances
//              at once; a sweep then removes old outcomes in steps, up to `swept_before`.
// Concurrency: one loop.
#ifndef TXN_KERNEL_OUTCOMES_H_
#define TXN_KERNEL_OUTCOMES_H_

#include <cstddef>
#include <map>
#include <optional>
#include <ostream>
#include <string>
#include <utility>
#include <vector>

#include "absl/container/flat_hash_map.h"
#include "storage/ids.h"
#include "txn/kernel/transaction_id.h"

namespace txn {

using storage::GroupId;

struct Outcome {
  std::optional<Timestamp> committed;  // The commit timestamp, or nullopt for an abort.
  std::string why = {};                // The reason for an abort, shown to the user (TX-WHY).

  static Outcome Committed(Timestamp timestamp) { return {.committed = timestamp}; }
  static Outcome Aborted(std::string why) { return {.committed = {}, .why = std::move(why)}; }

  friend bool operator==(const Outcome&, const Outcome&) = default;
  friend std::ostream& operator<<(std::ostream& out, const Outcome& outcome);
};

// The watermarks that are stored along with the outcomes.
struct OutcomeMarks {
  Timestamp forgotten_before = Timestamp::Min();
  TransactionId swept_before = {Timestamp::Min(), {}, 0};
  TransactionId newest = {Timestamp::Min(), {}, 0};  // The highest id that ever had an outcome.

  friend bool operator==(const OutcomeMarks&, const OutcomeMarks&) = default;
};

class Outcomes {
 public:
  using Waiting = std::map<TransactionId, std::vector<GroupId>>;

  struct Found {
    bool certain = true;  // If false, the caller must look in the store.
    // If `certain`, the outcome, or null if there is none. Valid until the next change.
    const Outcome* outcome = nullptr;
  };

  // Keeps up to `recent_max` stored outcomes in memory.
  explicit Outcomes(size_t recent_max) : recent_max_(recent_max) {}

  // Initializes the state from the store's records.
  void Restore(OutcomeMarks marks, Waiting waiting);

  Found Find(const TransactionId& id) const;
  // Whether the transaction began too long ago to get an outcome.
  bool TooOld(const TransactionId& id) const { return id.begun < marks_.forgotten_before; }

  // Records an outcome that must still reach the groups in `waiting`. If there are none, CHECKs
  // that the transaction is not too old.
  void Add(const TransactionId& id, Outcome outcome, std::vector<GroupId> waiting);
  // Records that all groups have the outcome. Removes it if it was kept only for them.
  void Forget(const TransactionId& id);

  // Advances `forgotten_before` to `begun`. The mark never moves back.
  void ForgetBefore(Timestamp begun);
  // Continues the sweep: examines up to `count_max` outcomes and returns the ids removed. `stored`
  // lists the ids in the *store* from `swept_before` on, ascending. It must have more than
  // `count_max` + unwritten().size() ids, or else all ids before `forgotten_before`.
  std::vector<TransactionId> Sweep(const std::vector<TransactionId>& stored, size_t count_max);
  bool swept() const { return marks_.swept_before.begun >= marks_.forgotten_before; }

  // --- Changes not yet in the store ---

  // Records that all changes have reached the store.
  void Written();
  // The ids whose outcomes were added or removed since Written(), possibly with duplicates. Find()
  // is certain about them.
  const std::vector<TransactionId>& unwritten() const { return unwritten_; }
  // The ids that entered (true) or left (false) waiting() since Written().
  const std::map<TransactionId, bool>& unwritten_waiting() const { return unwritten_waiting_; }

  const Waiting& waiting() const { return waiting_; }
  const OutcomeMarks& marks() const { return marks_; }

 private:
  void Change(const TransactionId& id, std::optional<Outcome> outcome);
  // Evicts the outcomes with the lowest ids from memory.
  void ForgetLowest();

  const size_t recent_max_;
  OutcomeMarks marks_;
  Waiting waiting_;
  // Invariant: contains all ids in unwritten_, and all stored outcomes above complete_above_. A
  // nullopt marks a removed outcome.
  absl::flat_hash_map<TransactionId, std::optional<Outcome>> known_;
  std::vector<TransactionId>
      recent_;  // The cached ids that are in the store, and some removed since.
  std::vector<TransactionId> unwritten_;
  std::map<TransactionId, bool> unwritten_waiting_;
  TransactionId complete_above_;
};

}  // namespace txn

#endif  // TXN_KERNEL_OUTCOMES_H_
