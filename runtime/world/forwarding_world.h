// ForwardingWorld: a World that forwards to another one. A subclass replaces single parts.
#ifndef RUNTIME_WORLD_FORWARDING_WORLD_H_
#define RUNTIME_WORLD_FORWARDING_WORLD_H_

#include "runtime/world/world.h"

namespace runtime {

class ForwardingWorld : public World {
 public:
  // `base` must outlive this object.
  explicit ForwardingWorld(World* base) : base_(*base) {}

  NodeId node() const override { return base_.node(); }
  int loop_count() const override { return base_.loop_count(); }
  Executor& loop(int index) override { return base_.loop(index); }
  Clocks& clocks() override { return base_.clocks(); }
  Network& network() override { return base_.network(); }
  Datagrams& datagrams() override { return base_.datagrams(); }
  leveldb::Env& files() override { return base_.files(); }
  Blocking& blocking() override { return base_.blocking(); }
  Log& log() override { return base_.log(); }
  Metrics& metrics() override { return base_.metrics(); }
  Experiments& experiments() override { return base_.experiments(); }
  ClusterLevel& level() override { return base_.level(); }
  Random& random() override { return base_.random(); }

 private:
  World& base_;
};

}  // namespace runtime

#endif  // RUNTIME_WORLD_FORWARDING_WORLD_H_
