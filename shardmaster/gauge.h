// ShardGauge: measures the load, size and possible split keys of the shards that this node leads.
//
// The shards count their own requests (txn/kernel/load_meter.h). Sizes come from a throttled
// background scan of one shard at a time, repeated only after substantial writes.
//
// Place:       one per shard loop.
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

  // `host` must stay alive until Close() completes.
  void Start(paxos::Host* host);
  runtime::Task<void> Close() { return scope_.Close(); }

  // `group` must belong to the host and have a shard as its state machine.
  ShardLoad LoadOf(paxos::Group* group);

 private:
  struct Size {
    uint64_t bytes = 0;
    storage::Key middle = {};
    // The shard's total of written bytes at the time of the measurement.
    uint64_t written = 0;
  };

  runtime::Task<void> Work();
  runtime::Task<void> Measure(std::shared_ptr<paxos::Group> group);
  // Whether the shard needs measuring, judged by the bytes written since its last measurement, if
  // any.
  bool IsOutdated(paxos::Group* group) const;

  runtime::World& world_;
  paxos::Host* host_ = nullptr;
  std::map<storage::GroupId, Size> sizes_;
  runtime::TaskScope scope_;
};

}  // namespace shardmaster

#endif  // SHARDMASTER_GAUGE_H_
