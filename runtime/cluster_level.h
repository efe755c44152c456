// ClusterLevel: the level that this node may write and send (UP-LEVEL). World::level() returns it.
//
// Every new file format, log entry, message and stored SQL feature asks here before it is used:
//
//   RETURN_IF_ERROR(world.level().Require(Level::k2, "CREATE TRIGGER"));  // Refuses a feature.
//   if (world.level().Allows(Level::k2)) ...                              // Chooses a format.
//
// Writers ask: the code that creates the bytes, such as a gateway or a leader before it proposes.
//              Once a level is allowed, every member of the cluster can read it, for good.
// Readers:     never ask. They accept all levels of their release, because nodes learn of a new
//              level at different times. For the same reason, applying a log entry must not depend
//              on the present level: replicas would diverge. If the rules of applying change, the
//              entry itself says which apply.
// Default:     the newest level, until a node sets its own (cluster/level_keeper.h).
// Concurrency: any thread.
#ifndef RUNTIME_CLUSTER_LEVEL_H_
#define RUNTIME_CLUSTER_LEVEL_H_

#include <atomic>
#include <cstdint>

#include "absl/status/status.h"
#include "absl/strings/string_view.h"
#include "runtime/release.h"

namespace runtime {

class ClusterLevel {
 public:
  Level get() const {
    const uint32_t number = number_;
    return number == 0 ? kNewestLevel : Level{number};
  }
  bool Allows(Level needed) const { return get() >= needed; }
  // Unless Allows(needed), returns FAILED_PRECONDITION, which SQL clients see as 55000:
  // "CREATE TRIGGER needs level 2 (release 0.2.0): run isochron finalize".
  absl::Status Require(Level needed, absl::string_view feature) const;

  void Set(Level level) { number_ = NumberOf(level); }
  bool is_set() const { return number_ != 0; }

 private:
  std::atomic<uint32_t> number_ = 0;
};

}  // namespace runtime

#endif  // RUNTIME_CLUSTER_LEVEL_H_
