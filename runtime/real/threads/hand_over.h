// HandOver: marks where an object passes to gRPC and comes back on another thread.
//
// gRPC synchronises the two threads, but with locks that ThreadSanitizer cannot see. Call Give()
// before each gRPC operation and Take() at the start of each callback. The sanitizer then sees the
// ordering and can check every access to our objects. Each call costs one uncontended atomic.
#ifndef RUNTIME_REAL_THREADS_HAND_OVER_H_
#define RUNTIME_REAL_THREADS_HAND_OVER_H_

#include <atomic>

namespace real {

class HandOver {
 public:
  void Give() { passes_.fetch_add(1, std::memory_order_release); }
  void Take() { passes_.load(std::memory_order_acquire); }

 private:
  std::atomic<unsigned> passes_ = 0;
};

}  // namespace real

#endif  // RUNTIME_REAL_THREADS_HAND_OVER_H_
