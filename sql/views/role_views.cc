// The views of roles.
#include <algorithm>

#include "absl/strings/str_cat.h"
#include "sql/catalog/catalog.h"
#include "sql/catalog/oids.h"
#include "sql/views/catalog_rows.h"

namespace sql {
namespace {

constexpr char kHidden[] = "********";

void AddRole(const Role& role, const Datum& password, ViewRows* rows) {
  rows->Add({{"oid", Number(OidOf(role))},
             {"rolname", Text(role.name)},
             {"rolsuper", Datum(true)},
             {"rolinherit", Datum(true)},
             {"rolcreaterole", Datum(true)},
             {"rolcreatedb", Datum(true)},
             {"rolcanlogin", Datum(role.can_login)},
             {"rolconnlimit", Number(-1)},
             {"rolpassword", password},
             {"rolbypassrls", Datum(true)}});
}

// Returns the role's defaults as an array of "name=value", or null if it has none.
Datum ConfigOf(const DatabaseDefinition& keeper, const std::string& role, bool every_database) {
  Array config;
  for (const StoredSetting& setting : keeper.settings) {
    if (setting.role != role || setting.every_database != every_database) continue;
    config.elements.emplace_back(absl::StrCat(setting.name, "=", setting.value));
  }
  return config.elements.empty() ? Datum() : Datum(std::move(config));
}

void AddDefaultsOf(const Role& role, const Catalog& catalog, ViewRows* rows) {
  for (const DatabaseDefinition* const database : catalog.databases()) {
    for (const bool every_database : {true, false}) {
      const Datum config = ConfigOf(*database, role.name, every_database);
      if (config.is_null()) continue;
      rows->Add({{"setdatabase", Number(every_database ? 0 : OidOf(*database))},
                 {"setrole", Number(OidOf(role))},
                 {"setconfig", config}});
    }
  }
}

void AddUser(const Role& role, const Datum& password, const Datum& config, ViewRows* rows) {
  if (!role.can_login) return;
  rows->Add({{"usename", Text(role.name)},
             {"usesysid", Number(OidOf(role))},
             {"usecreatedb", Datum(true)},
             {"usesuper", Datum(true)},
             {"usebypassrls", Datum(true)},
             {"passwd", password},
             {"useconfig", config}});
}

// The session's user is always listed, as the owner of all objects, because a trusted client can
// log in without a stored role.
std::vector<Role> ListedRoles(const SessionFacts& session) {
  std::vector<Role> roles;
  for (const Role* role : session.catalog().roles()) roles.push_back(*role);
  if (session.catalog().FindRole(session.user()) == nullptr) {
    roles.push_back({{.id = kBuiltInOwner, .name = session.user()}, /*can_login=*/true});
  }
  std::ranges::sort(roles, {}, &Role::name);
  std::ranges::find(roles, session.user(), &Role::name)->id = kBuiltInOwner;
  return roles;
}

Datum ConfigOfRole(const SessionFacts& session, const Role& role) {
  return ConfigOf(*session.catalog().FindDatabase(kInitialDatabase), role.name,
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

// clang-format off
constexpr SystemView kRoleViews[] = {
    {1260, "pg_catalog", "pg_authid",
     "oid oid, rolname name, rolsuper bool, rolinherit bool, rolcreaterole bool, "
     "rolcreatedb bool, rolcanlogin bool, rolreplication bool, rolbypassrls bool, "
     "rolconnlimit int4, rolpassword text, rolvaliduntil timestamptz",
     FillAuthId, kReadsRoles},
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
     FillUsers<true>, kSinceLevel2 | kReadsRoles},
    {2964, "pg_catalog", "pg_db_role_setting",
     "setdatabase oid, setrole oid, setconfig text[]",
     FillRoleSettings, kReadsRoles},
};
// clang-format on

}  // namespace

SystemViews RoleViews() { return kRoleViews; }

}  // namespace sql
