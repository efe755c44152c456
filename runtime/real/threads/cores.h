// Cores: limits the number of long computations that run at the same time.
//
// Each computation has its own thread (session_thread.h). Without a limit, a hundred of them would
// leave an event loop a hundredth of the CPU. They take turns instead: by priority, and within a
// class in arrival order.
//
// Owner:       the RealWorld.
// Concurrency: any thread.
#ifndef RUNTIME_REAL_THREADS_CORES_H_
#define RUNTIME_REAL_THREADS_CORES_H_

#include <atomic>
#include <deque>

#include "absl/base/thread_annotations.h"
#include "runtime/admission/kernel/priority.h"
#include "runtime/admission/throttle.h"
#include "runtime/base/time.h"
#include "runtime/real/threads/mutex.h"

namespace real {

// The number of cores that this process may use: those of its affinity mask, or fewer under a
// CPU quota.
int CoreCount();

class Cores {
 public:
  // One computation's claim on a core. Only Cancel() may be called from another thread.
  class Claim {
   public:
    explicit Claim(Cores* cores) : cores_(*cores) {}
    ~Claim() { Release(); }

    // Passes the core on if another claim waits. Then blocks until it has a core or is cancelled.
    void TakeTurn(runtime::Priority priority);
    // Gives the core up, and blocks for `length` or until it is cancelled.
    void Rest(runtime::Duration length);
    void Release();

    void Cancel();
    bool cancelled() const { return cancelled_.load(std::memory_order_relaxed); }

   private:
    friend class Cores;

    Cores& cores_;
    Condition changed_;
    bool granted_ = false;  // Guarded by the mutex of `cores_` while the claim waits.
    std::atomic<bool> cancelled_ = false;
  };

  // `throttle` must outlive this object.
  Cores(int count, runtime::Throttle* throttle) : throttle_(*throttle), free_(count) {}

  runtime::Throttle& throttle() const { return throttle_; }

 private:
  // Gives a free core, if there is one, to the claim whose turn it is.
  void GrantFreeCore() ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);

  runtime::Throttle& throttle_;
  Mutex mutex_;
  int free_ ABSL_GUARDED_BY(mutex_);
  // At most one claim waits for each thread.
  runtime::ByPriority<std::deque<Claim*>> waiting_ ABSL_GUARDED_BY(mutex_);
  runtime::Turns turns_ ABSL_GUARDED_BY(mutex_);
};

}  // namespace real

#endif  // RUNTIME_REAL_THREADS_CORES_H_
