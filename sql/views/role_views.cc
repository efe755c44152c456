#include "sql/views/role_views.h"

#include <algorithm>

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

void AddUser(const Role& role, ViewRows* rows) {
  if (!role.can_login) return;
  rows->Add({{"usename", Text(role.name)},
             {"usesysid", Number(role.oid)},
             {"usecreatedb", Datum(true)},
             {"usesuper", Datum(true)},
             {"usebypassrls", Datum(true)},
             {"passwd", Datum(kHidden)}});
}

}  // namespace

bool IsRoleView(const Table& view) {
  return view.schema == "pg_catalog" &&
         (view.name == "pg_roles" || view.name == "pg_authid" || view.name == "pg_user");
}

std::vector<Row> ReadRoleView(const Table& view, std::vector<Role> roles, const std::string& user) {
  const auto own = std::find_if(roles.begin(), roles.end(),
                                [&user](const Role& role) { return role.name == user; });
  if (own == roles.end()) {
    roles.push_back({.name = user, .oid = kOwnerOid, .can_login = true});
  } else {
    own->oid = kOwnerOid;
  }
  ViewRows rows(view);
  for (const Role& role : roles) {
    if (view.name == "pg_user") {
      AddUser(role, &rows);
    } else if (view.name == "pg_authid") {
      AddRole(role, role.verifier.empty() ? Datum() : Datum(role.verifier), &rows);
    } else {
      AddRole(role, Datum(kHidden), &rows);
    }
  }
  return rows.Take();
}

}  // namespace sql
