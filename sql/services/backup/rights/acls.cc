#include "sql/services/backup/rights/acls.h"

#include <algorithm>
#include <cstdint>
#include <optional>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "sql/engine/catalog/objects/comments.h"
#include "sql/engine/catalog/rights/cluster_privileges.h"
#include "sql/engine/catalog/rights/privileges.h"

namespace sql::backup {
namespace {

constexpr PrivilegeSet kAnyPrivilege = UINT16_MAX;

bool IsKeyOf(CommentOn kind, const std::string& key) {
  return key.starts_with(static_cast<char>(kind));
}

// `key` is that of a built-in thing: two letters, the name, and for a function its arguments.
std::string MentionBuiltIn(const std::string& key) {
  const std::string name = key.substr(2, key.find('@') - 2);
  if (IsClusterAcl(key)) return absl::StrCat("parameter \"", name, "\"");
  const bool is_function = static_cast<AclKind>(key[1]) == AclKind::kFunction;
  return absl::StrCat(is_function ? "function \"" : "language \"", name, "\"");
}

std::string MentionPart(const Catalog& catalog, const Object& holder, const std::string& key) {
  if (const Table* const table = holder.As<Table>()) {
    for (const Column& column : table->columns) {
      if (CommentKey(column.id) == key) return absl::StrCat("column \"", column.name, "\"");
    }
    return "a dropped column";
  }
  if (const std::optional<DefaultAclKey> defaults = DefaultAclKey::Decode(key))
    return "the future objects of " + MentionRole(catalog, defaults->creator);
  if (IsKeyOf(CommentOn::kBuiltInSchema, key))
    return absl::StrCat("schema \"", key.substr(1), "\"");
  if (!IsKeyOf(CommentOn::kSystemView, key)) return MentionBuiltIn(key);
  for (const auto& view : catalog.system_views()) {
    if (key.starts_with(PlaceOfComment(*view, holder.id, "").key)) return Mention(catalog, *view);
  }
  return "a system view";
}

}  // namespace

bool IsClusterAcl(const std::string& key) {
  const auto withholds = [&key](ClusterPrivilege which) { return key == WithheldKey(which); };
  return key.starts_with(std::string{'B', static_cast<char>(AclKind::kParameter)}) ||
         std::ranges::any_of(kAllClusterPrivileges, withholds);
}

Grant GrantedTo(const Acl& acl, ObjectId role) {
  Grant sum{.grantee = role, .grantor = {}};
  for (const Grant& grant : acl) {
    if (grant.grantee != role && grant.grantee != ObjectId()) continue;
    sum.privileges |= grant.privileges;
    sum.options |= grant.options;
  }
  return sum;
}

PrivilegeSet InitialPart(const Catalog& catalog, const Object& holder, const std::string& key,
                         const Grant& grant) {
  const std::optional<DefaultAclKey> defaults = DefaultAclKey::Decode(key);
  if (IsKeyOf(CommentOn::kColumn, key) || (defaults && defaults->schema != ObjectId())) return 0;
  if (grant.grantee == grant.grantor) return grant.privileges;  // It is the owner's.
  if (grant.grantee == kReadAllStatsRole && IsKeyOf(CommentOn::kSystemView, key))
    return grant.privileges;
  if (grant.grantee != ObjectId() || IsClusterAcl(key)) return 0;
  PrivilegeSet open = kAnyPrivilege;
  if (key == CommentKey()) open = SecurableOf(catalog, holder).granted;
  if (IsKeyOf(CommentOn::kBuiltInSchema, key)) open = privilege::kUsage;
  if (defaults) open = PublicPrivileges(defaults->kind);
  return static_cast<PrivilegeSet>(grant.privileges & open);
}

void Withdraw(PrivilegeSet privileges, Grant* grant) {
  grant->privileges &= static_cast<PrivilegeSet>(~privileges);
  grant->options &= grant->privileges;
}

void TidyAcl(ObjectId owner, Acl* acl) {
  const Acl before = std::exchange(*acl, {});
  for (Grant grant : before) {
    const bool lacks_option = (grant.privileges & ~GrantedTo(before, grant.grantor).options) != 0;
    if (lacks_option && owner != ObjectId()) grant.grantor = owner;
    AddGrant(grant, acl);
  }
}

std::string MentionAcl(const Catalog& catalog, const Object& holder, const std::string& key) {
  if (key == CommentKey()) return Mention(catalog, holder);
  if (IsClusterAcl(key)) return MentionBuiltIn(key);
  return absl::StrCat(MentionPart(catalog, holder, key), " in ", Mention(catalog, holder));
}

std::string MentionGrant(const Catalog& catalog, const Object& holder, const std::string& key,
                         ObjectId grantee, PrivilegeSet privileges) {
  const auto word = [](std::string* text, const PrivilegeName& name) { text->append(name.word); };
  return absl::StrCat(absl::StrJoin(NamesOfPrivileges(privileges), ", ", word), " on ",
                      MentionAcl(catalog, holder, key), " for ", MentionRole(catalog, grantee));
}

}  // namespace sql::backup
