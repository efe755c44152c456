// ShardGauge: how much the shards that are led here have to do, how large they are, and where they could be cut.
//
// Requests are counted by the shards themselves (txn/kernel/load_meter.h). Sizes are measured by reading: in the
// background, one shard at a time, with pauses, and again only after a good part was written since.
//
// Place:       one per node, on the loop of its host.
#ifndef SHARDMASTER_GAUGE_H_
#define SHARDMASTER_GAUGE_H_

#include <cstdint>
#include <map>
#include <memory>

#include "paxos/host.h"
#include "runtime/task.h"
#include "runtime/task_scope.h"
#include "shardmaster/kernel/shard_load.h"

namespace shardmaster {

class ShardGauge {
 public:
  explicit ShardGauge(runtime::World* world);

  // The host is there until Close() has ended.
  void Start(paxos::Host* host);
  runtime::Task<void> Close() { return scope_.Close(); }

  // Of a group of the host, whose state machine is a shard.
  ShardLoad LoadOf(paxos::Group* group);

 private:
  struct Size {
    uint64_t bytes = 0;
    storage::Key middle = {};
    // What had been written in all when it was measured.
    uint64_t written = 0;
  };

  runtime::Task<void> Work();
  runtime::Task<void> Measure(std::shared_ptr<paxos::Group> group);
  // What was written since it was measured; of a shard that never was, all.
  bool IsOutdated(paxos::Group* group) const;

  runtime::World& world_;
  paxos::Host* host_ = nullptr;
  std::map<storage::GroupId, Size> sizes_;
  runtime::TaskScope scope_;
};

}  // namespace shardmaster

#endif  // SHARDMASTER_GAUGE_H_
