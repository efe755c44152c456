// LocalReads: a leader's promises for the tables that every replica serves at once
// (TX-LOCAL-READS).
//
// The leader promises a safe time that lies in the future, so far that it is still there when the
// next promise reaches the farthest replica. Commits get timestamps above it, and wait them out.
//
// Safety:      the promise is an ordinary one (TX-SAFE-TIME). Outdated ranges cost only time.
// Place:       one per ShardServer, which calls Promise() every `kEvery`.
// Concurrency: one loop.
#ifndef TXN_LEADER_LOCAL_READS_H_
#define TXN_LEADER_LOCAL_READS_H_

#include <chrono>
#include <utility>
#include <vector>

#include "runtime/base/time.h"
#include "storage/key_range.h"
#include "txn/leader/shard_context.h"

namespace txn {

class LocalReads {
 public:
  static constexpr runtime::Duration kEvery = std::chrono::milliseconds(100);

  // `context` must outlive this object.
  explicit LocalReads(const ShardContext* context) : context_(*context) {}

  // The ranges are sorted and disjoint, and each has an end.
  void SetRanges(std::vector<storage::KeyRange> ranges) { ranges_ = std::move(ranges); }
  // Does nothing unless the whole shard lies in one of the ranges, so that no other table pays.
  void Promise(const GroupPtr& group) const;

 private:
  const ShardContext& context_;
  std::vector<storage::KeyRange> ranges_;
};

// Lowers a safe time or a promise to the present, but not below any commit that the replica has
// applied. A reader that builds on the result need not wait for the promise to pass.
runtime::Timestamp NotAhead(const GroupPtr& group, runtime::Timestamp now_latest,
                            runtime::Timestamp promised);

}  // namespace txn

#endif  // TXN_LEADER_LOCAL_READS_H_
