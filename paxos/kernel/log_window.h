// LogWindow: the in-memory part of a group's log, from the first unapplied slot to the last slot
// with an accepted entry.
//
// Slots through base() are applied and have been dropped. A Replica owns the window, on one loop.
// Invariant: base <= chosen_through <= last; a chosen slot never changes its value (PX-ONE-VALUE).
#ifndef PAXOS_KERNEL_LOG_WINDOW_H_
#define PAXOS_KERNEL_LOG_WINDOW_H_

#include <cstddef>
#include <deque>
#include <optional>
#include <vector>

#include "paxos/kernel/entry.h"

namespace paxos {

class LogWindow {
 public:
  // All slots up to `base` are applied, the last of them with `timestamp`.
  LogWindow(Slot base, Timestamp timestamp) : base_(base), base_timestamp_(timestamp) {
    chosen_through_ = base;
  }

  Slot base() const { return base_; }
  Timestamp base_timestamp() const { return base_timestamp_; }
  // The end of the log's chosen prefix.
  Slot chosen_through() const { return chosen_through_; }
  // The last slot with an entry; base() if there is none.
  Slot last() const { return Slot(base_.value() + slots_.size()); }
  size_t open_slots() const { return slots_.size(); }
  size_t open_bytes() const { return bytes_; }
  // Whether the window holds at least `bytes_max` bytes, and applying chosen slots will free some.
  bool IsFull(size_t bytes_max) const { return bytes_ >= bytes_max && chosen_through_ > base_; }

  // Null if `slot` is outside the window or nothing was accepted in it.
  const AcceptedEntry* Find(Slot slot) const;
  bool IsChosen(Slot slot) const;
  // All accepted entries in slots after `after`, ascending.
  std::vector<AcceptedEntry> AcceptedAfter(Slot after) const;

  // `accepted.slot` must be after base(). CHECKs that a chosen slot keeps its value.
  void Accept(AcceptedEntry accepted);
  // CHECKs that something was accepted in `slot`.
  void MarkChosen(Slot slot);
  // Drops all slots through `slot`, which must be chosen and applied.
  void Pop(Slot slot);
  // Moves the base to `base` after the state machine has installed a snapshot.
  void Reset(Slot base, Timestamp timestamp);

  // Whether `timestamp` in `slot` would be in order with the chosen entries and with the entries
  // accepted in `ballot` (PX-MONOTONE).
  bool InOrder(Slot slot, Ballot ballot, Timestamp timestamp) const;

 private:
  struct Place {
    std::optional<AcceptedEntry> accepted;
    bool chosen = false;
  };

  Place* At(Slot slot);
  const Place* At(Slot slot) const;

  Slot base_;
  Timestamp base_timestamp_;
  Slot chosen_through_;
  std::deque<Place> slots_;  // slots_[i] is slot base + 1 + i. The last one has an entry.
  size_t bytes_ = 0;
};

}  // namespace paxos

#endif  // PAXOS_KERNEL_LOG_WINDOW_H_
