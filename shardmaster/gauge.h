// ShardGauge: measures the load and size of the shards that this node leads.
//
// The shards count their own requests (txn/kernel/load_meter.h). Sizes come from a throttled
// background scan of one range at a time. It is repeated only after substantial writes, or if the
// range has changed.
//
// Place:       one per shard loop.
#ifndef SHARDMASTER_GAUGE_H_
#define SHARDMASTER_GAUGE_H_

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <vector>

#include "paxos/host.h"
#include "runtime/tasks/task.h"
#include "runtime/tasks/task_scope.h"
#include "shardmaster/kernel/shard_load.h"

namespace shardmaster {

class ShardGauge {
 public:
  explicit ShardGauge(runtime::World* world);

  // `host` must stay alive until Close() completes.
  void Start(paxos::Host* host);
  runtime::Task<void> Close() { return scope_.Close(); }

  // `group` must belong to the host and have a shard as its state machine.
  ShardLoad LoadOf(paxos::Group* group, bool with_samples);

 private:
  struct RangeSize {
    storage::KeyRange range;
    uint64_t bytes = 0;
    storage::Key middle = {};
  };
  struct Size {
    std::vector<RangeSize> ranges = {};
    // The shard's total of written bytes when all of them were last measured.
    uint64_t written = 0;
  };

  runtime::Task<void> Work();
  runtime::Task<void> Measure(std::shared_ptr<paxos::Group> group);
  runtime::Task<std::optional<RangeSize>> MeasureRange(storage::GroupId group,
                                                       storage::KeyRange range);
  // Returns null unless the shard was measured while it had exactly this range.
  const RangeSize* Find(storage::GroupId group, const storage::KeyRange& range) const;
  bool HasAllRanges(paxos::Group* group) const;
  // Whether all ranges need measuring, judged by the bytes written since the last time, if any.
  bool IsOutdated(paxos::Group* group) const;

  runtime::World& world_;
  paxos::Host* host_ = nullptr;
  std::map<storage::GroupId, Size> sizes_;
  runtime::TaskScope scope_;
};

}  // namespace shardmaster

#endif  // SHARDMASTER_GAUGE_H_
