// Rights: what one role may do by the roles, owners and ACLs of one catalog.
//
//   const Rights rights(frame->catalog());  // Those of the frame's current user.
//   RETURN_IF_ERROR(rights.RequireOwner(table));
//   RETURN_IF_ERROR(rights.Require(table, privilege::kTrigger));
//
// Until the cluster enforces rights (Catalog::enforces_rights()), every role is a superuser.
// With the catalog of an older snapshot, a privilege may have to be held both then and now
// (snapshot_rights.h). Attributes, memberships and ownership are today's.
//
// Errors:      42501, with PostgreSQL's messages.
// Lifetime:    the catalog must outlive it. It is cheap to make.
#ifndef SQL_ENGINE_CATALOG_RIGHTS_RIGHTS_H_
#define SQL_ENGINE_CATALOG_RIGHTS_RIGHTS_H_

#include <cstdint>
#include <string_view>

#include "absl/container/inlined_vector.h"
#include "absl/status/status.h"
#include "sql/engine/catalog/catalog.h"
#include "sql/engine/catalog/rights/privileges.h"

namespace sql {

class Rights {
 public:
  // Those of the user of the catalog's scope.
  explicit Rights(const Catalog& catalog);
  // A role that does not exist has the rights of PUBLIC, whose id is 0.
  Rights(const Catalog& catalog, ObjectId role);
  Rights(const Catalog& catalog, std::string_view role);

  // Null for PUBLIC, and for the node itself.
  const Role* role() const { return role_; }
  bool is_superuser() const { return superuser_; }
  // Whether the role is a superuser or has the attribute.
  bool Has(bool Role::Attributes::* attribute) const {
    return superuser_ || (role_ != nullptr && role_->attributes.*attribute);
  }

  // Returns the role's rights at the time of the catalog's snapshot, if it has one. A role that did
  // not exist then gets those of PUBLIC. A superuser of today stays one.
  Rights InSnapshot() const;

  // --- Roles. A superuser passes all three. ---

  // Whether it is that role or inherits from it.
  bool HasRightsOf(ObjectId role) const { return superuser_ || Inherits(role); }
  // Whether it may SET ROLE to that role.
  bool IsMemberOf(ObjectId role) const { return superuser_ || Reaches(role, /*as_admin=*/false); }
  bool IsAdminOf(ObjectId role) const { return superuser_ || Reaches(role, /*as_admin=*/true); }
  // Follows the memberships alone, also for a superuser.
  bool Reaches(ObjectId role, bool as_admin) const;
  // The role itself and those that it inherits from, nearest first. Empty for a superuser.
  const absl::InlinedVector<ObjectId, 8>& inherited() const { return inherited_; }

  // --- Objects ---

  bool Owns(const Object& object) const;
  // Returns the privileges that the role has. Those on a column do not include its table's.
  PrivilegeSet On(const Securable& securable) const;
  PrivilegeSet On(const Object& object) const;
  // Returns the privileges that it may grant.
  PrivilegeSet OptionsOn(const Securable& securable) const;
  // Whether it has one of `any_of` on the table or on the column. Null means any column.
  bool HasOnColumn(const Table& table, const Column* column, PrivilegeSet any_of) const;
  // Whether the policies of the table apply to it.
  bool IsSubjectToPolicies(const Table& table) const { return !PoliciesOn(table).empty(); }
  // A table's policies of one time, and the roles whose policies applied to this one then.
  struct Policies {
    const RowSecurity* security;
    absl::InlinedVector<ObjectId, 8> roles;
  };
  // A row must pass each of these. A read of the past may have two: today's and those of its time.
  absl::InlinedVector<Policies, 2> PoliciesOn(const Table& table) const;

  absl::Status RequireOwner(const Object& object) const;
  absl::Status Require(const Securable& securable, PrivilegeSet any_of) const;
  absl::Status Require(const Object& object, PrivilegeSet any_of) const;
  // Checks USAGE or CREATE on a schema. A schema that does not exist passes.
  absl::Status RequireOnSchema(std::string_view schema, PrivilegeSet any_of) const;
  // The message is "must be superuser to " and `action`.
  absl::Status RequireSuperuser(std::string_view action) const;

 private:
  Rights(const Catalog& catalog, const Role* role, bool unlimited);
  bool Inherits(ObjectId role) const;
  // Like On(), but it does not ask the snapshot's catalog.
  PrivilegeSet Held(const Securable& securable) const;
  bool HoldsOnColumn(const Table& table, const Column* column, PrivilegeSet any_of) const;
  // Returns the object as it was at the snapshot's time, or null if its rights then do not matter.
  const Object* OldForm(ObjectId object) const;
  // Whether the object has moved since that time, into a schema that the role may not use.
  bool IsOutOfReach(const Object& old) const;
  // Adds the roles that `roles` are members of. Returns whether `admin_of` is granted WITH ADMIN.
  bool AddGroups(bool only_inherited, ObjectId admin_of,
                 absl::InlinedVector<ObjectId, 8>* roles) const;

  const Catalog& catalog_;
  const Role* role_;
  bool superuser_;
  absl::InlinedVector<ObjectId, 8> inherited_;
};

// Returns 42501 with "permission denied for table t".
absl::Status PermissionDenied(const Securable& securable);

}  // namespace sql

#endif  // SQL_ENGINE_CATALOG_RIGHTS_RIGHTS_H_
