// The views of roles.
#include <algorithm>

#include "absl/strings/str_cat.h"
#include "sql/engine/catalog/builtins/former_results.h"
#include "sql/engine/catalog/catalog.h"
#include "sql/engine/catalog/oids.h"
#include "sql/engine/catalog/rights/rights.h"
#include "sql/engine/syntax/scanning/secret_text.h"
#include "sql/engine/views/catalog_rows.h"

namespace sql {
namespace {

constexpr char kHidden[] = "********";

void AddRole(const Role& role, const Datum& password, ViewRows* rows) {
  const Role::Attributes& has = role.attributes;
  rows->Add({{"oid", Number(OidOf(role))},
             {"rolname", Text(role.name)},
             {"rolsuper", Datum(has.superuser)},
             {"rolinherit", Datum(has.inherits)},
             {"rolcreaterole", Datum(has.creates_roles)},
             {"rolcreatedb", Datum(has.creates_databases)},
             {"rolcanlogin", Datum(role.can_login)},
             {"rolreplication", Datum(has.replicates)},
             {"rolconnlimit", Number(has.connection_limit)},
             {"rolpassword", password},
             {"rolvaliduntil", has.valid_until ? Datum(*has.valid_until) : Datum()},
             {"rolbypassrls", Datum(has.bypasses_row_security)}});
}

// Returns the role's defaults as an array of "name=value", or null if it has none. Superusers see
// the secret ones, so that a dump is complete.
Datum ConfigOf(const Catalog& catalog, const DatabaseDefinition& keeper, const std::string& role,
               bool every_database) {
  Array config;
  // A dump is loaded into a new database, so it must name the value that such a one lacks.
  if (role.empty() && !every_database && ResultsOf(keeper).former)
    config.elements.emplace_back(absl::StrCat(kFormerResultsSetting, "=on"));
  for (const StoredSetting& setting : keeper.settings) {
    if (setting.role != role || setting.every_database != every_database) continue;
    if (setting.name == kFormerResultsSetting) continue;
    const std::string value = Rights(catalog).is_superuser()
                                  ? setting.value
                                  : syntax::ValueUnlessSecret(setting.name, setting.value);
    config.elements.emplace_back(absl::StrCat(setting.name, "=", value));
  }
  return config.elements.empty() ? Datum() : Datum(std::move(config));
}

void AddDefaultsOf(const Role& role, const Catalog& catalog, ViewRows* rows) {
  for (const DatabaseDefinition* const database : catalog.databases()) {
    for (const bool every_database : {true, false}) {
      const Datum config = ConfigOf(catalog, *database, role.name, every_database);
      if (config.is_null()) continue;
      rows->Add({{"setdatabase", Number(every_database ? 0 : OidOf(*database))},
                 {"setrole", Number(OidOf(role))},
                 {"setconfig", config}});
    }
  }
}

void AddUser(const Role& role, const Datum& password, const Datum& config, ViewRows* rows) {
  if (!role.can_login) return;
  const Role::Attributes& has = role.attributes;
  rows->Add({{"usename", Text(role.name)},
             {"usesysid", Number(OidOf(role))},
             {"usecreatedb", Datum(has.creates_databases)},
             {"usesuper", Datum(has.superuser)},
             {"userepl", Datum(has.replicates)},
             {"usebypassrls", Datum(has.bypasses_row_security)},
             {"valuntil", has.valid_until ? Datum(*has.valid_until) : Datum()},
             {"passwd", password},
             {"useconfig", config}});
}

// Until rights are enforced, every role acts as a superuser, and is shown as one. The session's
// user is then always listed, because a trusted client can log in without a stored role.
std::vector<Role> ListedRoles(const SessionFacts& session) {
  const Catalog& catalog = session.catalog();
  const std::string& owner = *NameOfRole(catalog, kOwnerOid, session.user());
  std::vector<Role> roles;
  for (const Role* role : catalog.roles()) {
    roles.push_back(*role);
    if (!catalog.enforces_rights()) roles.back().attributes = {};
  }
  if (catalog.FindRole(owner) == nullptr) {
    roles.push_back({{.id = kBuiltInOwner, .name = owner}, /*can_login=*/true});
  }
  // EnforceRights() stores this attribute, which PostgreSQL's first superuser has too.
  const auto bootstrap = std::ranges::find(roles, kBootstrapRole, &Role::name);
  if (bootstrap != roles.end() && !catalog.enforces_rights())
    bootstrap->attributes.replicates = true;
  std::ranges::sort(roles, {}, &Role::name);
  std::ranges::find(roles, owner, &Role::name)->id = kBuiltInOwner;
  return roles;
}

Datum ConfigOfRole(const SessionFacts& session, const Role& role) {
  return ConfigOf(session.catalog(), *session.catalog().FindDatabase(kInitialDatabase), role.name,
                  /*every_database=*/true);
}

void FillAuthId(const SessionFacts& session, ViewRows* rows) {
  for (const Role& role : ListedRoles(session)) AddRole(role, TextOrNull(role.verifier), rows);
}

void FillRoles(const SessionFacts& session, ViewRows* rows) {
  for (const Role& role : ListedRoles(session)) {
    AddRole(role, Datum(kHidden), rows);
    rows->Amend({{"rolconfig", ConfigOfRole(session, role)}});
  }
}

template <bool kShowsPassword>
void FillUsers(const SessionFacts& session, ViewRows* rows) {
  for (const Role& role : ListedRoles(session)) {
    AddUser(role, kShowsPassword ? TextOrNull(role.verifier) : Datum(kHidden),
            ConfigOfRole(session, role), rows);
  }
}

void FillRoleSettings(const SessionFacts& session, ViewRows* rows) {
  AddDefaultsOf(Role(), session.catalog(), rows);
  for (const Role& role : ListedRoles(session)) AddDefaultsOf(role, session.catalog(), rows);
}

void FillMembers(const SessionFacts& session, ViewRows* rows) {
  for (const Role* member : session.catalog().roles()) {
    for (const Role::Membership& membership : member->memberships) {
      rows->Add({{"roleid", RoleOidOf(session, membership.role)},
                 {"member", RoleOidOf(session, member->id)},
                 {"grantor", RoleOidOf(session, membership.grantor)},
                 {"admin_option", Datum(membership.admin)}});
    }
  }
}

void FillGroups(const SessionFacts& session, ViewRows* rows) {
  const std::vector<const Role*> roles = session.catalog().roles();
  for (const Role* group : roles) {
    if (group->can_login) continue;
    Array members;
    for (const Role* member : roles) {
      if (std::ranges::count(member->memberships, group->id, &Role::Membership::role) == 0)
        continue;
      members.elements.push_back(RoleOidOf(session, member->id));
    }
    rows->Add({{"groname", Text(group->name)},
               {"grosysid", RoleOidOf(session, group->id)},
               {"grolist", Datum(std::move(members))}});
  }
}

void FillEnabledRoles(const SessionFacts& session, ViewRows* rows) {
  const Rights rights(session.catalog());
  for (const Role& role : ListedRoles(session)) {
    const ObjectId id = role.id == kBuiltInOwner ? BuiltInOwner(session.catalog()) : role.id;
    if (rights.HasRightsOf(id)) rows->Add({{"role_name", Text(role.name)}});
  }
}

template <bool kOnlyAdministrable>
void FillApplicableRoles(const SessionFacts& session, ViewRows* rows) {
  const Rights rights(session.catalog());
  for (const Role* member : session.catalog().roles()) {
    for (const Role::Membership& membership : member->memberships) {
      if (!rights.HasRightsOf(member->id) || (kOnlyAdministrable && !membership.admin)) continue;
      rows->Add({{"grantee", Text(member->name)},
                 {"role_name", Text(RoleNameOf(session, membership.role))},
                 {"is_grantable", YesOrNo(membership.admin)}});
    }
  }
  const Catalog& catalog = session.catalog();
  if (kOnlyAdministrable || !catalog.enforces_rights()) return;
  const ObjectId owner = OwnerOf(catalog, *catalog.FindDatabase(catalog.scope().database));
  if (!rights.HasRightsOf(owner)) return;
  rows->Add({{"grantee", Text(RoleNameOf(session, owner))},
             {"role_name", Text(RoleNameOf(session, kDatabaseOwnerRole))},
             {"is_grantable", YesOrNo(false)}});
}

// clang-format off
constexpr SystemView kRoleViews[] = {
    {1260, "pg_catalog", "pg_authid",
     "oid oid, rolname name, rolsuper bool, rolinherit bool, rolcreaterole bool, "
     "rolcreatedb bool, rolcanlogin bool, rolreplication bool, rolbypassrls bool, "
     "rolconnlimit int4, rolpassword text, rolvaliduntil timestamptz",
     FillAuthId, kReadsRoles | kForSuperusers},
    {12001, "pg_catalog", "pg_roles",
     "rolname name, rolsuper bool, rolinherit bool, rolcreaterole bool, rolcreatedb bool, "
     "rolcanlogin bool, rolreplication bool, rolconnlimit int4, rolpassword text, "
     "rolvaliduntil timestamptz, rolbypassrls bool, rolconfig text[], oid oid",
     FillRoles, kReadsRoles},
    {12002, "pg_catalog", "pg_user",
     "usename name, usesysid oid, usecreatedb bool, usesuper bool, userepl bool, "
     "usebypassrls bool, passwd text, valuntil timestamptz, useconfig text[]",
     FillUsers<false>, kReadsRoles},
    {12200, "pg_catalog", "pg_shadow",
     "usename name, usesysid oid, usecreatedb bool, usesuper bool, userepl bool, "
     "usebypassrls bool, passwd text, valuntil timestamptz, useconfig text[]",
     FillUsers<true>, kReadsRoles | kForSuperusers, {}, runtime::Level::k2},
    {2964, "pg_catalog", "pg_db_role_setting",
     "setdatabase oid, setrole oid, setconfig text[]",
     FillRoleSettings, kReadsRoles},
    {1261, "pg_catalog", "pg_auth_members",
     "roleid oid, member oid, grantor oid, admin_option bool",
     FillMembers},
    {12025, "pg_catalog", "pg_group",
     "groname name, grosysid oid, grolist oid[]",
     FillGroups, kReadsRoles},
    {12400, "information_schema", "enabled_roles",
     "role_name name",
     FillEnabledRoles, kReadsRoles, {}, runtime::Level::k2},
    {12401, "information_schema", "applicable_roles",
     "grantee name, role_name name, is_grantable text",
     FillApplicableRoles<false>, 0, {}, runtime::Level::k2},
    {12402, "information_schema", "administrable_role_authorizations",
     "grantee name, role_name name, is_grantable text",
     FillApplicableRoles<true>, 0, {}, runtime::Level::k2},
};
// clang-format on

}  // namespace

SystemViews RoleViews() { return kRoleViews; }

}  // namespace sql
