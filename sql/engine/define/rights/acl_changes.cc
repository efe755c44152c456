#include "sql/engine/define/rights/acl_changes.h"

#include <algorithm>
#include <bit>
#include <utility>

#include "runtime/base/status_macros.h"
#include "sql/engine/define/errors.h"

namespace sql::define {
namespace {

constexpr PrivilegeSet kEveryPrivilege = UINT16_MAX;

// The grant options that a role has, also through membership.
PrivilegeSet OptionsIn(const Catalog& catalog, ObjectId owner, const Acl& acl, ObjectId role) {
  const Rights rights(catalog, role);
  if (rights.HasRightsOf(owner)) return kEveryPrivilege;
  PrivilegeSet options = 0;
  for (const Grant& item : acl) options |= rights.HasRightsOf(item.grantee) ? item.options : 0;
  return options;
}

// Removes the first item that `matches`, with all that depends on it, until there is none.
template <typename Matches>
absl::Status RemoveEach(const Catalog& catalog, ObjectId owner, const Matches& matches, Acl* acl) {
  for (;;) {
    const auto item = std::ranges::find_if(*acl, matches);
    if (item == acl->end()) return absl::OkStatus();
    RETURN_IF_ERROR(RemoveGrant(catalog, owner, Grant(*item), /*cascade=*/true, acl));
  }
}

}  // namespace

absl::Status CheckAndAddGrant(const Catalog& catalog, ObjectId owner, const Grant& grant,
                              Acl* acl) {
  if (grant.options != 0 && grant.grantee == ObjectId()) {
    return Error(sqlstate::kInvalidGrantOperation, "grant options can only be granted to roles");
  }
  if (grant.options != 0 && grant.grantor != owner) {
    Acl without_grantee = *acl;
    const auto of_grantee = [&grant](const Grant& item) {
      return item.grantee == grant.grantee && item.options != 0;
    };
    RETURN_IF_ERROR(RemoveEach(catalog, owner, of_grantee, &without_grantee));
    if (grant.options & ~OptionsIn(catalog, owner, without_grantee, grant.grantor)) {
      return Error(sqlstate::kInvalidGrantOperation,
                   "grant options cannot be granted back to your own grantor");
    }
  }
  AddGrant(grant, acl);
  return absl::OkStatus();
}

absl::Status RemoveGrant(const Catalog& catalog, ObjectId owner, const Grant& grant, bool cascade,
                         Acl* acl) {
  const auto item = FindGrantLike(grant, acl);
  if (item == acl->end()) return absl::OkStatus();
  PrivilegeSet lost = item->options & grant.options;
  item->privileges &= ~grant.privileges;
  item->options &= ~grant.options;
  if (item->privileges == 0) acl->erase(item);
  if (lost != 0) lost &= ~OptionsIn(catalog, owner, *acl, grant.grantee);
  for (;;) {
    const auto dependent = std::ranges::find_if(*acl, [&](const Grant& other) {
      return other.grantor == grant.grantee && (other.privileges & lost) != 0;
    });
    if (dependent == acl->end()) return absl::OkStatus();
    if (!cascade) {
      return SqlError({.sqlstate = sqlstate::kDependentObjects,
                       .message = "dependent privileges exist",
                       .hint = "Use CASCADE to revoke them too."});
    }
    RETURN_IF_ERROR(
        RemoveGrant(catalog, owner, {dependent->grantee, grant.grantee, lost, lost}, cascade, acl));
  }
}

absl::Status RevokeEverything(const Catalog& catalog, ObjectId owner, ObjectId role, Acl* acl) {
  if (role == owner) return absl::OkStatus();
  return RemoveEach(
      catalog, owner,
      [role](const Grant& item) { return item.grantee == role || item.grantor == role; }, acl);
}

Grant BestGrantor(const Rights& user, ObjectId owner, const Acl& acl, PrivilegeSet wanted) {
  if (user.is_superuser()) return {.grantee = {}, .grantor = owner, .options = wanted};
  Grant best{.grantee = {}, .grantor = user.role() != nullptr ? user.role()->id : ObjectId()};
  for (const ObjectId role : user.inherited()) {
    PrivilegeSet options = role == owner ? wanted : 0;
    for (const Grant& item : acl) options |= item.grantee == role ? item.options & wanted : 0;
    if (std::popcount(options) > std::popcount(best.options)) {
      best = {.grantee = {}, .grantor = role, .options = options};
    }
  }
  return best;
}

void SortAcl(Acl* acl) {
  std::ranges::sort(*acl, {},
                    [](const Grant& item) { return std::pair(item.grantee, item.grantor); });
}

}  // namespace sql::define
