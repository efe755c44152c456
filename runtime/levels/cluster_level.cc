#include "runtime/levels/cluster_level.h"

#include "runtime/base/status_macros.h"

namespace runtime {

Task<absl::Status> ClusterLevel::Require(Level needed, std::string what) const {
  // If the raiser fails, the operator's finalize is the remedy, and says why if it fails too.
  if (get() < needed && raiser_) (co_await raiser_()).IgnoreError();
  co_return get() >= needed ? absl::OkStatus() : LevelTooLow(needed, what);
}

Task<absl::StatusOr<bool>> ClusterLevel::FindOut(Feature feature) const {
  if (Allows(feature) || !MayAllow(feature) || !finder_) co_return Allows(feature);
  CO_ASSIGN_OR_RETURN(const Level level, co_await finder_());
  co_return level >= feature.level;
}

}  // namespace runtime
