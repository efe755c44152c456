#include "sql/views/role_views.h"

#include <algorithm>

#include "absl/strings/str_cat.h"
#include "sql/catalog/catalog.h"
#include "sql/catalog/oids.h"
#include "sql/views/view_rows.h"

namespace sql {
namespace {

constexpr char kHidden[] = "********";

void AddRole(const Role& role, const Datum& password, ViewRows* rows) {
  rows->Add({{"oid", Number(role.oid)},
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
                 {"setrole", Number(role.oid)},
                 {"setconfig", config}});
    }
  }
}

void AddUser(const Role& role, const Datum& password, const Datum& config, ViewRows* rows) {
  if (!role.can_login) return;
  rows->Add({{"usename", Text(role.name)},
             {"usesysid", Number(role.oid)},
             {"usecreatedb", Datum(true)},
             {"usesuper", Datum(true)},
             {"usebypassrls", Datum(true)},
             {"passwd", password},
             {"useconfig", config}});
}

}  // namespace

bool IsRoleView(const Table& view) {
  return view.schema == "pg_catalog" &&
         (view.name == "pg_roles" || view.name == "pg_authid" || view.name == "pg_user" ||
          view.name == "pg_shadow" || view.name == "pg_db_role_setting");
}

std::vector<Row> ReadRoleView(const Table& view, std::vector<Role> roles,
                              const SessionFacts& session) {
  const std::string& user = session.user();
  const auto own = std::find_if(roles.begin(), roles.end(),
                                [&user](const Role& role) { return role.name == user; });
  if (own == roles.end()) {
    roles.push_back({.name = user, .oid = kOwnerOid, .can_login = true});
  } else {
    own->oid = kOwnerOid;
  }
  ViewRows rows(view);
  if (view.name == "pg_db_role_setting") {
    AddDefaultsOf({.name = ""}, session.catalog(), &rows);
    for (const Role& role : roles) AddDefaultsOf(role, session.catalog(), &rows);
    return rows.Take();
  }
  const DatabaseDefinition& keeper = *session.catalog().FindDatabase(kInitialDatabase);
  const bool shows_password = view.name == "pg_authid" || view.name == "pg_shadow";
  for (const Role& role : roles) {
    const Datum password = shows_password ? TextOrNull(role.verifier) : Datum(kHidden);
    const Datum config = ConfigOf(keeper, role.name, /*every_database=*/true);
    if (view.FindColumn("usename")) {
      AddUser(role, password, config, &rows);
    } else {
      AddRole(role, password, &rows);
      if (view.name == "pg_roles") rows.Amend({{"rolconfig", config}});
    }
  }
  return rows.Take();
}

}  // namespace sql
