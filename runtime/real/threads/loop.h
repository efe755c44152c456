// Loop: one event loop of a real node: ready work, timers, posts and sockets.
//
// Place:       owned by RealWorld, by default one per core. A loop's state is accessed only by the
//              thread that currently *owns* the loop.
// Ownership:   each loop has its own thread, but works as a strand. Another thread that delivers an
//              event (Deliver) runs an idle loop inline for a bounded time, and leaves the rest to
//              the loop's thread. This saves a wake-up, which costs a fifth of a network call.
//              Ownership passes under `mutex_`, so each owner sees the previous owner's writes.
// Sessions:    a *session loop* runs work that may compute for long. It has several threads
//              (session_thread.h), and no other thread runs it inline.
// Order:       posts and ready work each run first in, first out. One turn runs a bounded number of
//              each, so no kind of work starves.
// Wake-ups:    an owner checks the inbox under `mutex_` before it releases the loop, and the loop's
//              thread does so before it sleeps. So work posted to an owned loop is never missed.
//              Work for an idle loop either wakes the thread or is run by the delivering thread.
// Stop:        Stop() waits until the loop has no owner and prevents new owners. DropAll() then
//              destroys the remaining work without running it.
#ifndef RUNTIME_REAL_THREADS_LOOP_H_
#define RUNTIME_REAL_THREADS_LOOP_H_

#include <pthread.h>

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <optional>
#include <vector>

#include "absl/base/thread_annotations.h"
#include "absl/container/flat_hash_map.h"
#include "absl/functional/any_invocable.h"
#include "absl/functional/function_ref.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "runtime/base/random.h"
#include "runtime/metrics/metrics.h"
#include "runtime/real/file_descriptor.h"
#include "runtime/real/threads/mutex.h"
#include "runtime/real/threads/patient_sockets.h"
#include "runtime/tasks/borrow.h"
#include "runtime/tasks/executor.h"
#include "runtime/tasks/heap_limit.h"

namespace real {

class Cores;          // Defined in cores.h.
class SessionThread;  // Defined in session_thread.h.
class SocketWatch;    // Defined in socket_watch.h.

class Loop final : public runtime::Executor, public runtime::Borrowable {
 public:
  using Work = absl::AnyInvocable<void()>;

  // `seed` seeds the loop's random number stream. With `cores`, this is a session loop.
  explicit Loop(uint64_t seed, Cores* cores = nullptr, uint32_t number = 0)
      : cores_(cores), number_(number), random_(seed) {}
  ~Loop() override;

  // The loop whose work this thread is running. CHECKs that there is one.
  static Loop& Current();
  // Its index among the loops of its world.
  uint32_t number() const { return number_; }

  // Opens the loop's file descriptors and starts its thread. Returns RESOURCE_EXHAUSTED if they
  // cannot be opened.
  absl::Status Start();
  // Stops the loop permanently; later posts are dropped. Call it from outside the loop.
  void Stop();
  // Destroys all tasks, calls `drop_more` with this loop as the current executor, and destroys all
  // pending work. Call it after Stop().
  void DropAll(absl::FunctionRef<void()> drop_more);

  void Post(Work work) override;

  // Like Post(), but runs an idle loop on the calling thread, which must hold no lock and tolerate
  // a short delay. On a thread that is already running a loop, it just posts.
  void Deliver(Work work);

  // Like Post(), but runs `work` immediately if this thread is running this loop.
  void RunOrPost(Work work);

  // Only a session loop borrows, and only a loop of another kind that has no owner. The work
  // may overtake posts.
  bool TryBorrow(absl::FunctionRef<void()> work) override;

  runtime::MonotonicTime Now() override;

  // Defers `runnable` until the loop has no other work or is about to poll its descriptors.
  void ReadyLast(runtime::Runnable& runnable) override;

  // The loop's own stream of random numbers; for its owner only.
  runtime::Random& random() { return random_; }

  // The CPU time of the loop's own thread, and an estimate of what other threads have spent as its
  // owners. Absent for a session loop, and after Stop().
  std::optional<runtime::Duration> ReadCpuTime();
  // Also adds that estimate to a counter. Call it before Start().
  void CountGuestsIn(runtime::Metrics* metrics);

 private:
  friend class SessionThread;
  friend class SocketWatch;

  class GuestTurn;

  // A thread that waits in Return().
  struct Returning {
    Condition changed;
    bool owns = false;
  };

  // Makes a spare or new thread poll the descriptors. Fails if no thread can be started.
  absl::Status ReplaceResident();
  // The owner releases the loop within an item of work, and later blocks until it owns it again.
  void Leave();
  void Return();
  // Gives the loop to the thread that has waited longest in Return().
  void HandOver() ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  // One of these follows a Post() that left the wake-up to its caller.
  void Visit();
  void Wake();

  // Reports the epoll events of `fd` to `watch`, and returns an id for Unwatch(). Owner only.
  absl::StatusOr<uint64_t> Watch(int fd, SocketWatch* watch);
  void SetPatient(uint64_t number, bool patient);
  void Unwatch(uint64_t number, int fd);

  void ThreadMain();
  // Blocks until this thread is to be the resident. Returns false if the loop is stopping.
  bool WaitForVacancy();
  // Runs the loop if it has work and no owner, and sleeps otherwise. False if it is stopping.
  bool RunOrSleep(const SessionThread* thread);
  // Sleeps until a descriptor, timer or wake-up is ready, and posts or queues the socket events.
  // Sleeps for at most `timeout_ms`; -1 means no limit.
  void PollDescriptors(int timeout_ms);
  void PostEvent(SocketEvent event) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  void PostPatientEvents(int at_most) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);

  // Runs turns until the loop is idle or `at_most` has passed, then releases ownership. Returns
  // true if work remains.
  bool RunAndRelease(runtime::Duration at_most);
  // Runs the due timers and a bounded number of posts and ready tasks.
  void RunTurn();
  // Moves the work deferred by ReadyLast() to the ready queue. Returns true if there was any.
  bool EndGathering();
  bool HasWork() ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_) {
    // The kernel reports a timer for which it is armed, so only an earlier one needs the clock.
    return !inbox_.empty() || !returning_.empty() || next_ < batch_.size() || has_ready() ||
           patient_.has_events() || (NextTimer() < armed_ && NextTimer() <= Now());
  }

  // Makes the kernel wake the thread when the first timer is due.
  void ArmTimer() ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  // If the first returns true, the thread is asleep, and the caller must call the second. It should
  // release the mutex in between: the woken thread often preempts it, and needs the mutex at once.
  [[nodiscard]] bool ClaimWakeUp() ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  void SendWakeUp();

  Cores* const cores_;  // Null unless this is a session loop.
  const uint32_t number_;

  Mutex mutex_;
  Condition released_;
  std::vector<Work> inbox_ ABSL_GUARDED_BY(mutex_);
  PatientSockets patient_ ABSL_GUARDED_BY(mutex_);
  bool owned_ ABSL_GUARDED_BY(mutex_) = false;
  bool stopping_ ABSL_GUARDED_BY(mutex_) = false;
  // The thread is asleep, or about to be, and nobody has claimed its wake-up yet.
  bool asleep_ ABSL_GUARDED_BY(mutex_) = false;
  // When the kernel will wake the thread. Invariant: while no thread owns the loop, this is not
  // later than NextTimer().
  runtime::MonotonicTime armed_ ABSL_GUARDED_BY(mutex_) = runtime::MonotonicTime::Max();
  // A session loop has one thread more than the most items that have ever been off it together.
  std::vector<pthread_t> threads_ ABSL_GUARDED_BY(mutex_);
  std::deque<Returning*> returning_ ABSL_GUARDED_BY(mutex_);
  int spare_threads_ ABSL_GUARDED_BY(mutex_) = 0;
  bool vacant_ ABSL_GUARDED_BY(mutex_) = false;  // No thread is the resident.
  Condition vacated_;

  // Accessed only by the current owner:
  std::vector<Work> batch_;  // Taken from the inbox; those before next_ have been run.
  size_t next_ = 0;
  ReadyQueue gathering_;  // Work deferred by ReadyLast(). Empty while a running loop has no owner.
  runtime::Random random_;
  runtime::HeapLimits heap_limits_;
  uint64_t watches_made_ = 0;
  absl::flat_hash_map<uint64_t, SocketWatch*> watches_;

  // The CPU time of the other threads that have owned the loop.
  std::atomic<int64_t> guest_nanoseconds_ = 0;
  runtime::Counter* session_guests_ = nullptr;
  runtime::Counter* other_guests_ = nullptr;

  // Set by Start(), used by any thread.
  FileDescriptor epoll_fd_;
  FileDescriptor wake_fd_;
  FileDescriptor timer_fd_;
  std::atomic<int> unsent_wake_ups_ = 0;  // The destructor waits for them.
};

}  // namespace real

#endif  // RUNTIME_REAL_THREADS_LOOP_H_
