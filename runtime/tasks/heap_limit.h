// HeapLimit: holds the tasks under a scope to a pool of memory, whatever allocates it.
// HeapWatch: measures one thread for such limits, with the allocator's own counters.
//
// A watch measures what its thread has allocated and not freed since the running item of work
// began. It cannot follow memory across a wait, because another thread may free that. So code that
// collects data across waits reserves the memory itself, and calls NoteReservedHeap().
//
// Guarantees:  at each interrupt check (interrupt.h), the pool covers the growth beyond
//              HeapWatch::kFreeBytes, or the scope is cancelled with the pool's error.
// Place:       each thread of a real session loop has a watch. Without one, a limit does nothing.
// Concurrency: a limit belongs to one loop, and a watch to one thread.
#ifndef RUNTIME_TASKS_HEAP_LIMIT_H_
#define RUNTIME_TASKS_HEAP_LIMIT_H_

#include <algorithm>
#include <boost/intrusive/list.hpp>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <vector>

#include "absl/status/statusor.h"
#include "runtime/tasks/cancel_scope.h"
#include "runtime/tasks/executor.h"

namespace runtime {

class HeapLimit : public boost::intrusive::list_base_hook<AutoUnlink> {
 public:
  // A part of the pool. Any thread may release it, also after the limit has ended.
  using Share = std::shared_ptr<const void>;

  HeapLimit(const HeapLimit&) = delete;
  HeapLimit& operator=(const HeapLimit&) = delete;

  virtual absl::StatusOr<Share> Reserve(size_t bytes) = 0;
  CancelScope& scope() const { return scope_; }

 protected:
  // `scope` must outlive this object.
  explicit HeapLimit(CancelScope* scope);
  ~HeapLimit() = default;

 private:
  CancelScope& scope_;
};

using HeapLimits = boost::intrusive::list<HeapLimit, boost::intrusive::constant_time_size<false>>;

// The bytes that one thread has ever allocated and freed.
struct HeapCounters {
  const uint64_t* allocated;
  const uint64_t* freed;
};

class HeapWatch {
 public:
  // This much is left for data in transit, so ordinary work never touches the pool.
  static constexpr int64_t kFreeBytes = 16 << 20;
  static constexpr int64_t kShareBytes = 4 << 20;

  // Watches the calling thread. `limits` are those of `loop`, and both outlive this object.
  HeapWatch(HeapCounters counters, const Executor* loop, HeapLimits* limits);
  ~HeapWatch();
  HeapWatch(const HeapWatch&) = delete;
  HeapWatch& operator=(const HeapWatch&) = delete;

  // Call it between two items of work. It releases the shares.
  void Restart();
  // Call it at each interrupt check. It may bring work back that has left the loop.
  void Check() {
    const int64_t grown = bytes() - base_ - std::max<int64_t>(reserved_, 0);
    if (grown > covered_ || !shares_.empty()) Cover(grown);
  }

 private:
  friend class HeapLimit;
  friend int64_t ThreadHeapBytes();
  friend void NoteReservedHeap(int64_t bytes);

  int64_t bytes() const { return static_cast<int64_t>(*counters_.allocated - *counters_.freed); }
  void Cover(int64_t grown);

  const HeapCounters counters_;
  const Executor* const loop_;
  HeapLimits& limits_;
  int64_t base_ = 0;
  int64_t reserved_ = 0;  // The sum of NoteReservedHeap() in this item.
  int64_t covered_ = 0;   // The growth that needs no further share.
  std::vector<HeapLimit::Share> shares_;
};

// The difference of two readings without a wait between them is the memory that the code between
// them has kept. The result is 0 on a thread without a watch.
int64_t ThreadHeapBytes();

// Tells the watch that the caller has reserved `bytes` in the pool, or released them if negative.
void NoteReservedHeap(int64_t bytes);

}  // namespace runtime

#endif  // RUNTIME_TASKS_HEAP_LIMIT_H_
