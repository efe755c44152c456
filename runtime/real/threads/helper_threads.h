// HelperThreads: the thread pool for blocking work.
//
// Work starts on the most recently idle thread, which wakes fastest. It starts in request order,
// except that the node's own work passes work that has an account (Turns). A client's long work has
// its own queue and threads, so that a full scan does not delay the log write that a commit waits
// for. That queue serves the classes of its callers by priority. Background work has a third queue,
// and threads of low priority.
//
// A queued call lives in its caller's coroutine frame, so the queue allocates nothing and is
// bounded by the number of callers. Destroying the frame dequeues a call that has not started. It
// waits for a running call, which uses the frame's data.
#ifndef RUNTIME_REAL_THREADS_HELPER_THREADS_H_
#define RUNTIME_REAL_THREADS_HELPER_THREADS_H_

#include <atomic>
#include <boost/intrusive/list.hpp>
#include <deque>
#include <thread>
#include <vector>

#include "absl/base/thread_annotations.h"
#include "runtime/admission/kernel/priority.h"
#include "runtime/admission/throttle.h"
#include "runtime/real/threads/mutex.h"
#include "runtime/tasks/executor.h"

namespace real {

class HelperThreads final : public runtime::Blocking {
 public:
  // Starts `count` threads, and half as many for each kind of long work. CHECKs that count > 0.
  // `throttle` must outlive this object.
  HelperThreads(int count, runtime::Throttle* throttle);
  // All tasks that use the pool must have been destroyed.
  ~HelperThreads() override;

  // These must be called on a loop.
  runtime::Task<void> Run(absl::AnyInvocable<void()> work) override;
  runtime::Task<void> RunBriefly(absl::AnyInvocable<void()> work) override;
  runtime::Task<void> RunForClient(absl::AnyInvocable<void()> work) override;
  runtime::Task<void> RunLong(absl::AnyInvocable<void()> work) override;

  runtime::Throttle& throttle() override { return throttle_; }

 private:
  class Call;
  struct InLine : boost::intrusive::list_base_hook<> {};
  using Calls = boost::intrusive::list<InLine, boost::intrusive::constant_time_size<false>>;
  struct Line {
    runtime::ByPriority<Calls> calls;
    runtime::Turns turns;
    // The condition variables of the idle threads, the most recently idle last.
    std::vector<Condition*> resting;
  };

  void StartThread(Line* line, int niceness);
  // `rested` is the condition variable that this thread waits on when idle.
  void ThreadMain(Line* line, Condition* rested);
  Call* NextCall(Line* line, Condition* rested);

  runtime::Throttle& throttle_;

  // Until this time, RunBriefly() checks whether slow inline work blocked or was only preempted. A
  // helper thread would not avoid preemption.
  std::atomic<runtime::MonotonicTime> watched_until_ = runtime::MonotonicTime::Min();
  // Until this time, RunBriefly() uses the threads, because recent inline work blocked.
  std::atomic<runtime::MonotonicTime> careful_until_ = runtime::MonotonicTime::Min();

  Mutex mutex_;
  Condition ended_;               // Notified when a call finishes.
  std::deque<Condition> rested_;  // One condition variable per thread.
  Line line_ ABSL_GUARDED_BY(mutex_);
  Line client_line_ ABSL_GUARDED_BY(mutex_);
  Line long_line_ ABSL_GUARDED_BY(mutex_);
  bool stopping_ ABSL_GUARDED_BY(mutex_) = false;
  std::vector<std::thread> threads_;
};

}  // namespace real

#endif  // RUNTIME_REAL_THREADS_HELPER_THREADS_H_
