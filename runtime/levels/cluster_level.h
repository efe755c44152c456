// ClusterLevel: the level that this node may write and send (UP-LEVEL). World::level() returns it.
//
// Every new file format, log entry, message and stored SQL feature asks here before it is used:
//
//   CO_RETURN_IF_ERROR(co_await world.level().Require(feature::kJobs));  // Refuses a statement.
//   if (world.level().Allows(feature::kImpliedAge)) ...                  // Chooses a format.
//
// Writers ask: the code that creates the bytes, such as a gateway or a leader before it proposes.
//              Once a level is allowed, every member of the cluster can read it, for good.
// Readers:     never ask. They accept all levels of their release, because nodes learn of a new
//              level at different times. For the same reason, applying a log entry must not depend
//              on the present level: replicas would diverge. If the rules of applying change, the
//              entry itself says which apply.
// Default:     the newest level, until a node sets its own (cluster/levels/level_keeper.h).
// Concurrency: any thread. SetRaiser() and SetFinder() are called only while no task here runs.
#ifndef RUNTIME_LEVELS_CLUSTER_LEVEL_H_
#define RUNTIME_LEVELS_CLUSTER_LEVEL_H_

#include <atomic>
#include <cstdint>
#include <functional>
#include <string>
#include <utility>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "runtime/levels/features.h"
#include "runtime/levels/release.h"
#include "runtime/tasks/task.h"

namespace runtime {

class ClusterLevel {
 public:
  Level get() const {
    const uint32_t number = number_;
    return number == 0 ? kNewestLevel : Level{number};
  }
  bool Allows(const Feature& feature) const { return get() >= feature.level; }
  // Below the level `needed`, it calls the raiser. If that does not help, it returns
  // LevelTooLow(), which SQL clients see as 55000.
  Task<absl::Status> Require(Level needed, std::string what) const;
  // `what` replaces the feature's name in that sentence.
  Task<absl::Status> Require(Feature feature, std::string what = {}) const {
    return Require(feature.level, what.empty() ? feature.name : std::move(what));
  }

  // The raiser finalizes a cluster that needs no operator for that, which is a lone node.
  void SetRaiser(std::function<Task<absl::Status>()> raiser) { raiser_ = std::move(raiser); }

  // Other nodes may learn of a finalize first. These two are for a writer whose omission they would
  // misread. The first says whether the cluster allows the feature, or may do so without this
  // node's knowledge. The second settles that doubt, and may have to ask the first shard.
  bool MayAllow(const Feature& feature) const {
    return Allows(feature) || promised_ >= NumberOf(feature.level);
  }
  Task<absl::StatusOr<bool>> FindOut(Feature feature) const;
  // `level` is the one that this node has promised to a finalize.
  void SetPromised(Level level) { promised_ = NumberOf(level); }
  // The finder reads the cluster's present level.
  void SetFinder(std::function<Task<absl::StatusOr<Level>>()> finder) {
    finder_ = std::move(finder);
  }

  void Set(Level level) { number_ = NumberOf(level); }
  bool is_set() const { return number_ != 0; }

 private:
  std::atomic<uint32_t> number_ = 0;
  std::atomic<uint32_t> promised_ = 0;
  std::function<Task<absl::Status>()> raiser_;
  std::function<Task<absl::StatusOr<Level>>()> finder_;
};

}  // namespace runtime

#endif  // RUNTIME_LEVELS_CLUSTER_LEVEL_H_
