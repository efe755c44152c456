// Executor: one event loop, seen from the code that runs on it.
//
// Place:       the lowest layer. Every piece of state, such as a shard, belongs to exactly one
//              executor and is accessed only from it, so code above runtime/real needs no mutexes.
// Order:       ready work runs first in, first out, one item at a time, and never inside the call
//              that made it ready. Timers due at the same moment fire in an unspecified order,
//              which the simulator randomises.
// Lifetime:    a Runnable or Timer is owned by its waiter, usually a coroutine frame. It unlinks
//              itself when destroyed, so destroying a suspended coroutine is always safe.
// Crash:       a simulated crash calls DestroyAllTasks(). Every coroutine is destroyed at its
//              current co_await, and work that the destructors make ready never runs.
// Concurrency: only Post() and Now() may be called from other threads.
#ifndef RUNTIME_TASKS_EXECUTOR_H_
#define RUNTIME_TASKS_EXECUTOR_H_

#include <boost/intrusive/list.hpp>
#include <boost/intrusive/set.hpp>
#include <cstdint>

#include "absl/functional/any_invocable.h"
#include "runtime/base/time.h"

namespace runtime {

class TaskScope;

using AutoUnlink = boost::intrusive::link_mode<boost::intrusive::auto_unlink>;
using ListHook = boost::intrusive::list_member_hook<AutoUnlink>;

// An item of work for a ready queue. It can be queued only once at a time.
class Runnable {
 public:
  Runnable() = default;
  Runnable(const Runnable&) = delete;
  Runnable& operator=(const Runnable&) = delete;

  virtual void Run() = 0;

  ListHook ready_hook;

 protected:
  ~Runnable() = default;
};

// Calls Fire() on its executor at or after a given time. Restarting a timer reschedules it, and
// destroying it stops it.
class Timer : public boost::intrusive::set_base_hook<AutoUnlink> {
 public:
  Timer() = default;
  Timer(const Timer&) = delete;
  Timer& operator=(const Timer&) = delete;

  MonotonicTime when() const { return when_; }
  bool running() const { return is_linked(); }
  void Stop() { unlink(); }

 protected:
  ~Timer() = default;

 private:
  friend class Executor;
  friend bool operator<(const Timer& a, const Timer& b) {
    return a.when_ != b.when_ ? a.when_ < b.when_ : a.tie_ < b.tie_;
  }

  // Called on the executor, with the timer already stopped.
  virtual void Fire() = 0;

  MonotonicTime when_;
  uint64_t tie_ = 0;
};

class Executor {
 public:
  Executor(const Executor&) = delete;
  Executor& operator=(const Executor&) = delete;

  // The executor whose work this thread is running. CHECKs that there is one.
  static Executor& Current();
  static Executor* CurrentOrNull();

  // Puts `runnable`, which must not be in a queue, at the end of the ready queue.
  void Ready(Runnable& runnable);
  // Like Ready(), for a task that batches the work of other tasks. A busy executor delays it
  // briefly, so that the batch can grow.
  virtual void ReadyLast(Runnable& runnable) { Ready(runnable); }

  // Queues `work` on this executor. Thread-safe. A stopped or crashed executor drops the work.
  virtual void Post(absl::AnyInvocable<void()> work) = 0;

  // Reads the clock that this executor's timers use.
  virtual MonotonicTime Now() = 0;

  // Starts `timer`, or reschedules it if it is already running.
  void StartTimer(Timer& timer, MonotonicTime when);

  // True while a crash destroys the tasks: nothing that is made ready will run any more.
  bool crashing() const { return crashing_; }

  // Destroys every task on this executor at its current suspension point.
  void DestroyAllTasks();

 protected:
  Executor() = default;
  virtual ~Executor();

  // Makes this executor Current() while the object lives.
  class RunningHere {
   public:
    explicit RunningHere(Executor* executor);
    ~RunningHere();

   private:
    Executor* const before_;
  };

  using ReadyHook = boost::intrusive::member_hook<Runnable, ListHook, &Runnable::ready_hook>;
  using ReadyQueue =
      boost::intrusive::list<Runnable, ReadyHook, boost::intrusive::constant_time_size<false>>;

  bool has_ready() const { return !ready_.empty(); }
  // Takes the first runnable from the ready queue and runs it. The queue must not be empty.
  void RunOne();
  // Drops all ready work and all timers without running them.
  void Clear();
  // When the first timer is due, or MonotonicTime::Max() if there are no timers.
  MonotonicTime NextTimer() const;
  // Fires the timers due at or before `now`.
  void FireTimers(MonotonicTime now);

 private:
  friend class TaskScope;

  // Called when the ready queue stops being empty.
  virtual void BecameReady() {}
  // Returns a tie-breaker for timers that are due at the same nanosecond.
  virtual uint64_t TimerTie() { return ++timers_started_; }

  void AddScope(TaskScope& scope);

  ReadyQueue ready_;
  boost::intrusive::multiset<Timer, boost::intrusive::constant_time_size<false>> timers_;
  uint64_t timers_started_ = 0;
  struct Scopes;
  Scopes* scopes_ = nullptr;  // Allocated when the first TaskScope is added.
  bool crashing_ = false;
};

// Reads the clock of the current executor.
inline MonotonicTime Now() { return Executor::Current().Now(); }

}  // namespace runtime

#endif  // RUNTIME_TASKS_EXECUTOR_H_
