// SplitTrials: remembers each split for load until it has been measured, and has it undone if it
// has not paid (SH-CUT).
//
// Call Review() on every picture before passing it to Decide(), and Begin() with the orders. While
// a split is on trial, no other rule moves its leaders or merges its parts. A split that was undone
// is not tried again for a time, which grows with each failure.
//
// No load moves the master while it has trials, but a failure may. The new one knows none. The
// parts then stay, and the rules for all shards place them.
//
// Cost:        for each trial, a comparison with each shard.
// Concurrency: no synchronization.
#ifndef SHARDMASTER_KERNEL_SPLITS_TRIALS_H_
#define SHARDMASTER_KERNEL_SPLITS_TRIALS_H_

#include <cstdint>
#include <string>
#include <vector>

#include "runtime/base/time.h"
#include "shardmaster/kernel/order.h"
#include "shardmaster/kernel/picture.h"

namespace shardmaster {

class SplitTrials {
 public:
  void Review(runtime::MonotonicTime now, Picture* picture);
  void Begin(runtime::MonotonicTime now, const Picture& picture, const std::vector<Order>& orders);

 private:
  using Shards = std::vector<Picture::Shard*>;
  enum class Phase : uint8_t { kTried, kUndone, kBarred, kOver };
  struct Trial {
    storage::KeySet keys;
    std::vector<Part> parts;
    // The state before the split: the transactions of ten seconds, and the load of the leader's
    // node.
    double transactions = 0;
    runtime::NodeId node;
    double cpu = 0;
    double parts_used = 1;             // By a transaction, as predicted.
    std::vector<storage::Key> wishes;  // The boundaries that users wanted in the keys.
    int failures = 0;                  // Including those of earlier trials with these keys.
    Phase phase = Phase::kTried;
    runtime::MonotonicTime since;  // The start of the phase.
    // A sum that changes with the parts' ranges, members and leaders, and its last change.
    uint64_t state = 0;
    runtime::MonotonicTime changed_at;
    std::string verdict = {};
  };

  static void Advance(runtime::MonotonicTime now, const Picture& picture, const Shards& shards,
                      Trial* trial);
  static Phase Judge(runtime::MonotonicTime now, const Picture& picture, const Shards& shards,
                     Trial* trial);
  static bool HasFailed(const Picture& picture, const Shards& shards, Trial* trial);
  static void Mark(runtime::MonotonicTime now, const Trial& trial, const Shards& shards);

  std::vector<Trial> trials_;
};

}  // namespace shardmaster

#endif  // SHARDMASTER_KERNEL_SPLITS_TRIALS_H_
