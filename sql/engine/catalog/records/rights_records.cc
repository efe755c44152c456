#include "sql/engine/catalog/records/rights_records.h"

#include <utility>

#include "sql/engine/catalog/records/definition_records.h"

namespace sql {

void EncodeRole(const Role& role, isochron::sql::Role* out) {
  const Role::Attributes& attributes = role.attributes;
  out->set_can_login(role.can_login);
  out->set_verifier(role.verifier);
  out->set_no_superuser(!attributes.superuser);
  out->set_no_createdb(!attributes.creates_databases);
  out->set_no_createrole(!attributes.creates_roles);
  out->set_no_bypassrls(!attributes.bypasses_row_security);
  out->set_no_inherit(!attributes.inherits);
  out->set_replication(attributes.replicates);
  if (attributes.connection_limit >= 0) out->set_connection_limit(attributes.connection_limit);
  if (attributes.valid_until) out->set_valid_until(*attributes.valid_until);
  for (const Role::Membership& membership : role.memberships) {
    isochron::sql::Role::Membership* const record = out->add_memberships();
    record->set_role(membership.role.value());
    record->set_grantor(membership.grantor.value());
    record->set_admin(membership.admin);
  }
}

void DecodeRole(const isochron::sql::Role& in, Role* role) {
  role->can_login = in.can_login();
  role->verifier = in.verifier();
  role->attributes = {.superuser = !in.no_superuser(),
                      .creates_databases = !in.no_createdb(),
                      .creates_roles = !in.no_createrole(),
                      .bypasses_row_security = !in.no_bypassrls(),
                      .inherits = !in.no_inherit(),
                      .replicates = in.replication()};
  if (in.has_connection_limit()) role->attributes.connection_limit = in.connection_limit();
  if (in.has_valid_until()) role->attributes.valid_until = in.valid_until();
  for (const isochron::sql::Role::Membership& record : in.memberships()) {
    role->memberships.push_back(
        {ObjectId(record.role()), ObjectId(record.grantor()), record.admin()});
  }
}

void EncodeAcls(const Acls& acls, AclRecords* out) {
  for (const auto& [key, acl] : acls) {
    isochron::sql::Acl* const list = out->Add();
    list->set_key(key);
    for (const Grant& grant : acl) {
      isochron::sql::Acl::Grant* const record = list->add_grants();
      record->set_grantee(grant.grantee.value());
      record->set_grantor(grant.grantor.value());
      record->set_privileges(grant.privileges);
      record->set_options(grant.options);
    }
  }
}

Acls DecodeAcls(const AclRecords& in) {
  Acls acls;
  for (const isochron::sql::Acl& list : in) {
    Acl& acl = acls[list.key()];
    for (const isochron::sql::Acl::Grant& record : list.grants()) {
      acl.push_back({ObjectId(record.grantee()), ObjectId(record.grantor()),
                     static_cast<PrivilegeSet>(record.privileges()),
                     static_cast<PrivilegeSet>(record.options())});
    }
  }
  return acls;
}

void EncodeRowSecurity(const RowSecurity& security, isochron::sql::RowSecurity* out) {
  out->set_enabled(security.enabled);
  out->set_forced(security.forced);
  for (const Policy& policy : security.policies) {
    isochron::sql::RowSecurity::Policy* const record = out->add_policies();
    record->set_name(policy.name);
    record->set_command(policy.command);
    record->set_restrictive(!policy.permissive);
    for (const ObjectId role : policy.roles) record->add_roles(role.value());
    EncodeResolved(policy.visible, record->mutable_visible());
    EncodeResolved(policy.check, record->mutable_check());
    record->set_oid(policy.oid);
  }
}

RowSecurity DecodeRowSecurity(const isochron::sql::RowSecurity& in) {
  RowSecurity security{.enabled = in.enabled(), .forced = in.forced()};
  for (const isochron::sql::RowSecurity::Policy& record : in.policies()) {
    Policy policy{.name = record.name(),
                  .command = static_cast<PrivilegeSet>(record.command()),
                  .permissive = !record.restrictive(),
                  .visible = DecodeResolved(record.visible()),
                  .check = DecodeResolved(record.check()),
                  .oid = record.oid()};
    for (const uint64_t role : record.roles()) policy.roles.emplace_back(role);
    security.policies.push_back(std::move(policy));
  }
  return security;
}

}  // namespace sql
