#include "sql/engine/catalog/rights/cluster_privileges.h"

#include <algorithm>
#include <array>
#include <cstddef>

#include "absl/strings/str_cat.h"
#include "sql/engine/catalog/features.h"
#include "sql/engine/catalog/layout/placement_uses.h"
#include "sql/engine/catalog/rights/guarded_settings.h"
#include "sql/engine/types/error.h"

namespace sql {
namespace {

struct ClusterPrivilegeName {
  const char* parameter;
  const char* action;  // It completes "permission denied to ...".
};
// By ClusterPrivilege.
constexpr auto kClusterPrivilegeNames = std::to_array<ClusterPrivilegeName>({
    {"isochron.read_timestamp", "read the past"},
    {kPlacementSetting, "place or split data"},
    {kTrackingSetting, "start the tracking of transaction ids"},
});

// Only superusers may set these, until SET on them is granted.
constexpr auto kGuardedParameters = std::to_array<std::string_view>({
    "isochron.history_hold_limit",
    "isochron.history_retention",
});

}  // namespace

std::string_view ParameterOf(ClusterPrivilege which) {
  return kClusterPrivilegeNames[static_cast<size_t>(which)].parameter;
}

std::optional<ClusterPrivilege> FindClusterPrivilege(std::string_view parameter) {
  for (const ClusterPrivilege which : kAllClusterPrivileges) {
    if (ParameterOf(which) == parameter) return which;
  }
  return std::nullopt;
}

bool IsGuardedParameter(std::string_view parameter) {
  return FindClusterPrivilege(parameter).has_value() || IsGuardedSetting(std::string(parameter)) ||
         std::ranges::count(kGuardedParameters, parameter) > 0;
}

// It begins like the key of a built-in thing's ACL, but no AclKind has its second letter.
std::string WithheldKey(ClusterPrivilege which) {
  return std::string("Bw").append(ParameterOf(which));
}

runtime::Feature FeatureOfWithholding(ClusterPrivilege which) {
  return which == ClusterPrivilege::kTrackIds ? runtime::feature::kTrackingPrivilege
                                              : runtime::feature::kClusterPrivileges;
}

bool IsWithheld(const Catalog& catalog, ClusterPrivilege which) {
  return catalog.Find(kInitialDatabase)->acls.contains(WithheldKey(which));
}

bool HasClusterPrivilege(const Rights& rights, const Catalog& catalog, ClusterPrivilege which) {
  return !IsWithheld(catalog, which) ||
         (rights.On(BuiltInSecurable(catalog, AclKind::kParameter, ParameterOf(which))) &
          privilege::kSet) != 0;
}

absl::Status RequireClusterPrivilege(const Rights& rights, const Catalog& catalog,
                                     ClusterPrivilege which) {
  if (HasClusterPrivilege(rights, catalog, which)) return absl::OkStatus();
  const ClusterPrivilegeName& name = kClusterPrivilegeNames[static_cast<size_t>(which)];
  return SqlError(
      {.sqlstate = sqlstate::kInsufficientPrivilege,
       .message = absl::StrCat("permission denied to ", name.action),
       .detail = absl::StrCat("That needs the privilege SET on parameter ", name.parameter, ".")});
}

}  // namespace sql
