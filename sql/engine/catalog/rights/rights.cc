#include "sql/engine/catalog/rights/rights.h"

#include <algorithm>
#include <string>

#include "absl/strings/str_cat.h"
#include "sql/engine/catalog/snapshot_rights.h"
#include "sql/engine/types/error.h"

namespace sql {

Rights::Rights(const Catalog& catalog)
    : Rights(catalog, catalog.FindRole(catalog.scope().user), catalog.scope().user.empty()) {}

Rights::Rights(const Catalog& catalog, ObjectId role)
    : Rights(catalog, ObjectAs<Role>(catalog.Find(role)),
             role != ObjectId() && !catalog.enforces_rights()) {}

Rights::Rights(const Catalog& catalog, std::string_view role)
    : Rights(catalog, catalog.FindRole(role), !catalog.enforces_rights()) {}

Rights::Rights(const Catalog& catalog, const Role* role, bool unlimited)
    : catalog_(catalog),
      role_(role),
      superuser_(unlimited || (role != nullptr && role->attributes.superuser)) {
  if (superuser_ || role == nullptr) return;
  inherited_.push_back(role->id);
  AddGroups(/*only_inherited=*/true, ObjectId(), &inherited_);
}

Rights Rights::InSnapshot() const {
  const SnapshotRights* const snapshot = catalog_.snapshot_rights();
  if (snapshot == nullptr || superuser_) return *this;
  const bool existed = role_ != nullptr && snapshot->then->Find(role_->id) != nullptr;
  return {*snapshot->then, existed ? role_->id : ObjectId()};
}

const Object* Rights::OldForm(ObjectId object) const {
  const SnapshotRights* const snapshot = catalog_.snapshot_rights();
  const bool matters = snapshot != nullptr && !superuser_ && snapshot->Decides(object);
  return matters ? snapshot->then->Find(object) : nullptr;
}

bool Rights::IsOutOfReach(const Object& old) const {
  const Catalog& today = *catalog_.snapshot_rights()->now;
  const Object* const now = today.Find(old.id);
  if (now == nullptr || !now->is_relation() || now->schema == old.schema) return false;
  const Rights rights(today, role_ != nullptr ? role_->id : ObjectId());
  return !rights.RequireOnSchema(now->schema, privilege::kUsage).ok();
}

bool Rights::AddGroups(bool only_inherited, ObjectId admin_of,
                       absl::InlinedVector<ObjectId, 8>* roles) const {
  const Object* const database = catalog_.FindDatabase(catalog_.scope().database);
  const ObjectId database_owner = database != nullptr ? OwnerOf(catalog_, *database) : ObjectId();
  const auto add = [roles](ObjectId role) {
    if (std::ranges::count(*roles, role) == 0) roles->push_back(role);
  };
  bool admin = false;
  for (size_t next = 0; next < roles->size();) {
    const Role* const member = ObjectAs<Role>(catalog_.Find((*roles)[next++]));
    if (member == nullptr || (only_inherited && !member->attributes.inherits)) continue;
    for (const Role::Membership& membership : member->memberships) {
      add(membership.role);
      admin = admin || (membership.admin && membership.role == admin_of);
    }
    if (member->id == database_owner) add(kDatabaseOwnerRole);
  }
  return admin;
}

bool Rights::Inherits(ObjectId role) const { return std::ranges::count(inherited_, role) > 0; }

bool Rights::Reaches(ObjectId role, bool as_admin) const {
  if (role_ == nullptr) return false;
  absl::InlinedVector<ObjectId, 8> roles = {role_->id};
  const bool admin = AddGroups(/*only_inherited=*/false, role, &roles);
  return as_admin ? admin : std::ranges::count(roles, role) > 0;
}

bool Rights::Owns(const Object& object) const {
  return superuser_ || Inherits(OwnerOf(catalog_, object)) ||
         (object.kind == Object::Kind::kSchema && object.name == catalog_.scope().temporary_schema);
}

PrivilegeSet Rights::Held(const Securable& securable) const {
  const PrivilegeSet all = AllPrivileges(securable.kind);
  if (superuser_) return all;
  const auto is_for_me = [this](ObjectId grantee) {
    return grantee == ObjectId() || Inherits(grantee);
  };
  PrivilegeSet held = 0;
  if (const Acl* const acl = StoredAcl(catalog_, securable)) {
    for (const Grant& grant : *acl) held |= is_for_me(grant.grantee) ? grant.privileges : 0;
  } else if (securable.kind != AclKind::kColumn) {
    if (Inherits(securable.owner)) held = all;
    if (is_for_me(securable.grantee)) held |= securable.granted;
  }
  if (securable.kind == AclKind::kParameter) {
    held |= securable.granted;  // The stored ACL leaves it out (cluster_privileges.h).
  } else if (securable.kind == AclKind::kSchema) {
    if (Inherits(kReadAllDataRole) || Inherits(kWriteAllDataRole)) held |= privilege::kUsage;
    // Each role of a session may use its temporary schema. Creating there needs TEMPORARY.
    if (securable.name == catalog_.scope().temporary_schema) {
      const Object* const database = catalog_.FindDatabase(catalog_.scope().database);
      const bool creates = database != nullptr &&
                           (Held(SecurableOf(catalog_, *database)) & privilege::kTemporary) != 0;
      held = creates ? all : privilege::kUsage;
    }
  } else if (securable.kind == AclKind::kTable || securable.kind == AclKind::kSequence) {
    if (Inherits(kReadAllDataRole)) held |= privilege::kSelect;
    if (Inherits(kWriteAllDataRole)) {
      held |= privilege::kInsert | privilege::kUpdate | privilege::kDelete;
    }
  }
  return held & all;
}

PrivilegeSet Rights::On(const Securable& securable) const {
  const PrivilegeSet held = Held(securable);
  const Object* const old = OldForm(securable.holder);
  // Neither a setting nor the session's temporary schema has a past.
  if (old == nullptr || securable.kind == AclKind::kParameter ||
      (securable.kind == AclKind::kSchema && old->name == catalog_.scope().temporary_schema)) {
    return held;
  }
  if (IsOutOfReach(*old)) return 0;
  const Rights then = InSnapshot();
  Securable as_it_was = securable;
  // A database also holds the ACLs of built-in things, whose owners never change.
  if (old->kind != Object::Kind::kDatabase || securable.kind == AclKind::kDatabase)
    as_it_was.owner = OwnerOf(then.catalog_, *old);
  return held & then.Held(as_it_was);
}

PrivilegeSet Rights::On(const Object& object) const { return On(SecurableOf(catalog_, object)); }

PrivilegeSet Rights::OptionsOn(const Securable& securable) const {
  if (HasRightsOf(securable.owner)) return AllPrivileges(securable.kind);
  PrivilegeSet options = 0;
  if (const Acl* const acl = StoredAcl(catalog_, securable)) {
    for (const Grant& grant : *acl) options |= Inherits(grant.grantee) ? grant.options : 0;
  }
  return options;
}

bool Rights::HoldsOnColumn(const Table& table, const Column* column, PrivilegeSet any_of) const {
  if (superuser_ || (Held(SecurableOf(catalog_, table)) & any_of)) return true;
  const auto has = [&](const Column& one) {
    return (Held(SecurableOf(catalog_, table, one)) & any_of) != 0;
  };
  return column != nullptr ? has(*column) : std::ranges::any_of(table.columns, has);
}

bool Rights::HasOnColumn(const Table& table, const Column* column, PrivilegeSet any_of) const {
  if (!HoldsOnColumn(table, column, any_of)) return false;
  const Object* const old = OldForm(table.id);
  if (old == nullptr) return true;
  return !IsOutOfReach(*old) && InSnapshot().HoldsOnColumn(*old->As<Table>(), column, any_of);
}

absl::InlinedVector<Rights::Policies, 2> Rights::PoliciesOn(const Table& table) const {
  absl::InlinedVector<Policies, 2> found;
  const auto add = [&found](const Rights& rights, const Table& of) {
    if (of.row_security.enabled && !rights.Has(&Role::Attributes::bypasses_row_security) &&
        (of.row_security.forced || !rights.Owns(of))) {
      found.push_back({&of.row_security, rights.inherited_});
    }
  };
  add(*this, table);
  const Table* const old = ObjectAs<Table>(OldForm(table.id));
  if (old != nullptr) add(InSnapshot(), *old);
  return found;
}

absl::Status Rights::RequireOwner(const Object& object) const {
  if (Owns(object)) return absl::OkStatus();
  return SqlError(sqlstate::kInsufficientPrivilege,
                  absl::StrCat("must be owner of ", std::string(SecurableOf(catalog_, object).noun),
                               " ", object.name));
}

absl::Status Rights::Require(const Securable& securable, PrivilegeSet any_of) const {
  return superuser_ || (On(securable) & any_of) ? absl::OkStatus() : PermissionDenied(securable);
}

absl::Status Rights::Require(const Object& object, PrivilegeSet any_of) const {
  return superuser_ ? absl::OkStatus() : Require(SecurableOf(catalog_, object), any_of);
}

absl::Status Rights::RequireOnSchema(std::string_view schema, PrivilegeSet any_of) const {
  const Object* const found = superuser_ ? nullptr : catalog_.FindSchema(schema);
  return found == nullptr ? absl::OkStatus() : Require(*found, any_of);
}

absl::Status Rights::RequireSuperuser(std::string_view action) const {
  if (superuser_) return absl::OkStatus();
  return SqlError(sqlstate::kInsufficientPrivilege,
                  absl::StrCat("must be superuser to ", std::string(action)));
}

absl::Status PermissionDenied(const Securable& securable) {
  return SqlError(sqlstate::kInsufficientPrivilege,
                  absl::StrCat("permission denied for ", std::string(securable.noun), " ",
                               std::string(securable.name)));
}

}  // namespace sql
