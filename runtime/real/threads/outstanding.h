// Outstanding: counts pending gRPC operations, so that shutdown can wait for them.
#ifndef RUNTIME_REAL_THREADS_OUTSTANDING_H_
#define RUNTIME_REAL_THREADS_OUTSTANDING_H_

#include "absl/base/thread_annotations.h"
#include "runtime/base/check.h"
#include "runtime/real/threads/mutex.h"

namespace real {

class Outstanding {
 public:
  void Begin() {
    MutexLock lock(&mutex_);
    ++count_;
  }
  // A callback must not touch the network's objects after this call.
  void End() {
    MutexLock lock(&mutex_);
    CHECK_GT(count_, 0);
    if (--count_ == 0) zero_.NotifyAll();
  }
  void WaitForNone() {
    MutexLock lock(&mutex_);
    while (count_ > 0) zero_.Wait(&mutex_);
  }

 private:
  Mutex mutex_;
  Condition zero_;
  int count_ ABSL_GUARDED_BY(mutex_) = 0;
};

}  // namespace real

#endif  // RUNTIME_REAL_THREADS_OUTSTANDING_H_
