// ClusterPrivilege: something that every role may do until it is revoked from PUBLIC.
//
//   REVOKE SET ON PARAMETER isochron.read_timestamp FROM PUBLIC;
//   RETURN_IF_ERROR(RequireClusterPrivilege(Rights(catalog), catalog, ClusterPrivilege::kPlace));
//
// Each is the privilege SET on a parameter. Release 0.2.0 stored grants on these parameters without
// one to PUBLIC. So the stored ACL never has that grant, and a mark beside it says that it is gone.
#ifndef SQL_ENGINE_CATALOG_RIGHTS_CLUSTER_PRIVILEGES_H_
#define SQL_ENGINE_CATALOG_RIGHTS_CLUSTER_PRIVILEGES_H_

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "absl/status/status.h"
#include "runtime/levels/features.h"
#include "sql/engine/catalog/rights/rights.h"

namespace sql {

enum class ClusterPrivilege : uint8_t {
  kReadPast,  // isochron.read_timestamp
  kPlace,     // isochron.placement
  kTrackIds,  // isochron.track_transactions
};
inline constexpr ClusterPrivilege kAllClusterPrivileges[] = {
    ClusterPrivilege::kReadPast, ClusterPrivilege::kPlace, ClusterPrivilege::kTrackIds};

std::string_view ParameterOf(ClusterPrivilege which);
std::optional<ClusterPrivilege> FindClusterPrivilege(std::string_view parameter);
// Whether the privilege SET on the parameter allows something. The name is in lower case.
bool IsGuardedParameter(std::string_view parameter);

// The mark is an empty ACL under this key in the initial database.
std::string WithheldKey(ClusterPrivilege which);
// What the cluster's level must allow before the mark is stored.
runtime::Feature FeatureOfWithholding(ClusterPrivilege which);
// Whether PUBLIC has lost the privilege.
bool IsWithheld(const Catalog& catalog, ClusterPrivilege which);

// `rights` must be of `catalog`.
bool HasClusterPrivilege(const Rights& rights, const Catalog& catalog, ClusterPrivilege which);
// Fails with 42501.
absl::Status RequireClusterPrivilege(const Rights& rights, const Catalog& catalog,
                                     ClusterPrivilege which);

}  // namespace sql

#endif  // SQL_ENGINE_CATALOG_RIGHTS_CLUSTER_PRIVILEGES_H_
