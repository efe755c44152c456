// TaintList: tracks the commits whose timestamps may come from a wrong clock (TT-CONTRADICTION).
//
// Every commit timestamp is recorded when it is assigned. A proof (this node's interval agrees with
// a majority's) clears the earlier commits. If the clock turns out to be wrong, all commits since
// the last proof are tainted: snapshots stay consistent, but real-time order is not guaranteed.
//
// Recording is wait-free, from any thread. Only the last `capacity` unproven commits and the last
// `capacity` tainted commits are kept; older ones are just counted.
#ifndef TRUETIME_TAINT_LIST_H_
#define TRUETIME_TAINT_LIST_H_

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <memory>

#include "runtime/base/time.h"

namespace truetime {

class TaintList {
 public:
  explicit TaintList(size_t capacity);

  // Records a commit timestamp. May be called from any thread.
  void Stamped(runtime::Timestamp commit) {
    const uint64_t index = stamped_.fetch_add(1, std::memory_order_acq_rel);
    Entry& entry = ring_[index % capacity_];
    entry.commit.store(commit.nanoseconds(), std::memory_order_relaxed);
    entry.index.store(index + 1, std::memory_order_release);
  }

  // The remaining methods are single-threaded. Take Mark() before comparing clocks, and pass it to
  // Proven() if they agree. Commits recorded after the mark need the next proof.
  uint64_t Mark() const { return stamped_.load(std::memory_order_acquire); }
  void Proven(uint64_t mark);
  // Marks all commits since the last proof as tainted. Called when the clock is found to be wrong.
  void Taint();

  // Tainted commits, oldest first, and how many more there were that are not listed.
  const std::deque<runtime::Timestamp>& tainted() const { return tainted_; }
  uint64_t dropped() const { return dropped_; }
  uint64_t since_proof() const { return Mark() - proven_; }

 private:
  // `index` is the commit's sequence number plus one. A mismatch reveals an entry that is still
  // being written or has been overwritten.
  struct Entry {
    std::atomic<uint64_t> index{0};
    std::atomic<int64_t> commit{0};
  };

  const size_t capacity_;
  const std::unique_ptr<Entry[]> ring_;  // The last `capacity_` commits.
  std::atomic<uint64_t> stamped_{0};
  uint64_t proven_ = 0;  // Invariant: proven_ <= stamped_.
  std::deque<runtime::Timestamp> tainted_;
  uint64_t dropped_ = 0;
};

}  // namespace truetime

#endif  // TRUETIME_TAINT_LIST_H_
