// HistoryBound: the oldest timestamp that a node's replicas must keep readable (TX-HOLD).
//
// Owner:       the node. Its HistoryKeeper (sql/engine/history) sets it, and all its shards read
//              it. They collect nothing until it is first set.
// Concurrency: any thread.
#ifndef TXN_SHARD_HISTORY_BOUND_H_
#define TXN_SHARD_HISTORY_BOUND_H_

#include <atomic>
#include <chrono>
#include <cstdint>

#include "runtime/base/time.h"

namespace txn {

class HistoryBound {
 public:
  // The bound of every node is at least this far in the past.
  static constexpr runtime::Duration kRetentionMin = std::chrono::seconds(1);

  runtime::Timestamp get() const { return runtime::Timestamp(nanoseconds_); }
  // It may move back, but that brings no version back.
  void Set(runtime::Timestamp oldest) { nanoseconds_ = oldest.nanoseconds(); }

 private:
  std::atomic<int64_t> nanoseconds_ = runtime::Timestamp::Min().nanoseconds();
};

}  // namespace txn

#endif  // TXN_SHARD_HISTORY_BOUND_H_
