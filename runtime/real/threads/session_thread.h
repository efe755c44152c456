// SessionThread: one thread of a session loop, and what interrupt checks do on it.
//
// A stack cannot move to another thread, but a loop can. When one item of work has run too long,
// its thread releases the loop at the next check (runtime/tasks/interrupt.h), and a spare thread
// becomes the loop's *resident*: the one that polls its descriptors. Self-contained work then
// continues in parallel, until it needs the loop again. Other work queues for the loop at once.
// When the item has ended, its thread becomes a spare. Short work pays at most one clock reading
// per check.
//
// Accounts:    checks charge the time of the work to its account (runtime/admission). Work that
//              owes a rest takes it beside the loop.
// Memory:      each thread costs memory, and so does the new work that it lets in. While there is
//              no room for more of them, work stays on the loop ten times as long.
// Visits:      a resident that posts to an idle plain loop runs that loop itself after its turn. A
//              read from a local shard thus wakes no thread.
// Place:       on the stack of its thread, which alone uses it.
#ifndef RUNTIME_REAL_THREADS_SESSION_THREAD_H_
#define RUNTIME_REAL_THREADS_SESSION_THREAD_H_

#include <atomic>
#include <cstddef>
#include <optional>

#include "absl/status/status.h"
#include "runtime/admission/memory_watch.h"
#include "runtime/admission/throttle.h"
#include "runtime/base/time.h"
#include "runtime/real/threads/cores.h"
#include "runtime/real/threads/loop.h"
#include "runtime/tasks/cancel_scope.h"
#include "runtime/tasks/heap_limit.h"
#include "runtime/tasks/pacer.h"

namespace real {

class SessionThread final : private runtime::Pacer {
 public:
  SessionThread(Loop* loop, Cores* cores);
  ~SessionThread();

  // The calling thread, if it is running its session loop. Null otherwise.
  static SessionThread* Running();

  bool resident() const { return resident_; }
  void BecomeResident() { resident_ = true; }

  // Called after each item of work. Returns false if the turn has lasted long enough.
  bool EndItem();
  // Makes the planned visit, if any.
  void EndTurn();
  // Returns true if this thread undertakes to run or wake `other` soon.
  bool PlanVisit(Loop* other);
  // Whether the running item may borrow another loop once more. After that it must post and
  // suspend, which lets other sessions run.
  bool MayBorrow();

 private:
  // Exists while the work is off the loop. Created and destroyed while the thread owns the loop.
  class Absence final : private runtime::Waiter {
   public:
    // `holds_locks` describes the running task's account. It cannot change beside the loop.
    Absence(Loop* loop, Cores* cores, bool holds_locks);
    ~Absence() { --count_; }

    // Takes the rest that the work owes.
    void Rest();
    // Ends a time slice, and blocks until the work may have the next one.
    void TakeTurn();
    // Charges the processor time since the last call.
    void Charge();

    // Whether so much work is off the loops of this process that memory may not suffice for more.
    static bool IsCrowded();

    Cores::Claim core;
    runtime::MonotonicTime slice_end;

   private:
    void Cancelled(const absl::Status& /*reason*/) override { core.Cancel(); }

    static inline constinit std::atomic<size_t> count_ = 0;

    Loop& loop_;
    runtime::Throttle& throttle_;
    runtime::Account* const account_ = runtime::CurrentAccount();  // It may be null.
    const bool holds_locks_;
    runtime::Duration charged_until_{};  // On the thread's processor clock.
    std::optional<runtime::Throttle::InBacklog> in_backlog_;
    const Loop::RunningHere nowhere_{nullptr};
  };

  bool Interrupted() override;
  absl::Status Reason() override;
  void LeaveLoop() override;
  void ReturnToLoop() override;

  // Lets other work have the loop if the running item has used up its time slice.
  void ShareLoop();
  // Counts the time between two checks on the loop. Returns true if the work should rest now.
  bool ChargeOnLoop(runtime::Duration work, runtime::MonotonicTime now);

  Loop& loop_;
  Cores& cores_;
  bool resident_ = false;
  Loop* visit_ = nullptr;
  int borrowings_ = 0;  // In the current item.
  // The times of the first checks in the current item and turn.
  std::optional<runtime::MonotonicTime> item_began_;
  std::optional<runtime::MonotonicTime> turn_began_;
  std::optional<runtime::MonotonicTime> stays_until_;  // Set if the item has met a crowd.
  bool turn_over_ = false;
  runtime::MonotonicTime last_reading_;
  int unclocked_checks_ = 0;       // The number of checks until the next reading.
  runtime::Duration uncharged_{};  // Time on the loop that no account has been charged for yet.
  std::optional<Absence> absence_;
  runtime::HeapWatch heap_;
  runtime::MemoryWatch memory_;
};

}  // namespace real

#endif  // RUNTIME_REAL_THREADS_SESSION_THREAD_H_
