#include "runtime/cluster_level.h"

#include "absl/strings/str_cat.h"

namespace runtime {

Task<absl::Status> ClusterLevel::Require(Level needed, std::string feature) const {
  // If the raiser fails, the operator's finalize is the remedy, and says why if it fails too.
  if (!Allows(needed) && raiser_) (co_await raiser_()).IgnoreError();
  if (Allows(needed)) co_return absl::OkStatus();
  co_return absl::FailedPreconditionError(
      absl::StrCat(feature, " needs ", DescribeLevel(needed), ": run isochron finalize"));
}

}  // namespace runtime
