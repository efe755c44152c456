// Stamps: supplies this node's clock interval for outgoing traffic, and passes incoming intervals
// to the ClockStamper for checking (TT-CONTRADICTION).
//
// Thread-safe. Once Set() returns, the previous stamper is no longer called and may be destroyed.
#ifndef RUNTIME_REAL_THREADS_STAMPS_H_
#define RUNTIME_REAL_THREADS_STAMPS_H_

#include <optional>

#include "absl/base/thread_annotations.h"
#include "runtime/real/threads/mutex.h"
#include "runtime/world/network.h"

namespace real {

class Stamps {
 public:
  void Set(runtime::ClockStamper* stamper) {
    MutexLock lock(&mutex_);
    stamper_ = stamper;
  }

  // Returns the node's current interval, or an unbounded interval if no stamper is set.
  runtime::ClockStamp Now() {
    MutexLock lock(&mutex_);
    return stamper_ != nullptr ? stamper_->Stamp() : runtime::ClockStamp();
  }

  // Reports a stamp received from `node`. Ignores external clients (node 0) and unbounded stamps.
  void Observe(runtime::NodeId node, runtime::ClockStamp stamp,
               std::optional<runtime::MonotonicTime> read_after) {
    if (node == runtime::NodeId() || stamp.earliest == runtime::Timestamp::Min()) return;
    MutexLock lock(&mutex_);
    if (stamper_ != nullptr) stamper_->Observe(node, stamp, read_after);
  }

 private:
  Mutex mutex_;  // Held during calls to the stamper, which never block.
  runtime::ClockStamper* stamper_ ABSL_GUARDED_BY(mutex_) = nullptr;
};

}  // namespace real

#endif  // RUNTIME_REAL_THREADS_STAMPS_H_
