// Cores: limits the number of long computations that run at the same time.
//
// Each computation has its own thread (session_thread.h). Without a limit, a hundred of them would
// leave an event loop a hundredth of the CPU. They take turns in arrival order instead.
//
// Owner:       the RealWorld.
// Concurrency: any thread.
#ifndef RUNTIME_REAL_THREADS_CORES_H_
#define RUNTIME_REAL_THREADS_CORES_H_

#include <atomic>
#include <deque>

#include "absl/base/thread_annotations.h"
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
    void TakeTurn();
    void Release();

    void Cancel();
    bool cancelled() const { return cancelled_.load(std::memory_order_relaxed); }

   private:
    Cores& cores_;
    Condition changed_;
    bool granted_ = false;  // Guarded by the mutex of `cores_` while the claim waits.
    std::atomic<bool> cancelled_ = false;
  };

  explicit Cores(int count) : free_(count) {}

 private:
  Mutex mutex_;
  int free_ ABSL_GUARDED_BY(mutex_);
  std::deque<Claim*> waiting_ ABSL_GUARDED_BY(mutex_);  // At most one for each thread.
};

}  // namespace real

#endif  // RUNTIME_REAL_THREADS_CORES_H_
