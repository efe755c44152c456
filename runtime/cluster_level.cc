#include "runtime/cluster_level.h"

namespace runtime {

Task<absl::Status> ClusterLevel::Require(Level needed, std::string what) const {
  // If the raiser fails, the operator's finalize is the remedy, and says why if it fails too.
  if (get() < needed && raiser_) (co_await raiser_()).IgnoreError();
  co_return get() >= needed ? absl::OkStatus() : LevelTooLow(needed, what);
}

}  // namespace runtime
