#include "runtime/cluster_level.h"

#include "absl/strings/str_cat.h"

namespace runtime {

absl::Status ClusterLevel::Require(Level needed, absl::string_view feature) const {
  if (Allows(needed)) return absl::OkStatus();
  return absl::FailedPreconditionError(
      absl::StrCat(feature, " needs ", DescribeLevel(needed), ": run isochron finalize"));
}

}  // namespace runtime
