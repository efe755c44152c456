// The views of policies and privileges. The ACL columns stand with their objects.
#include <algorithm>
#include <functional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "sql/engine/catalog/key_space.h"
#include "sql/engine/catalog/objects/routine.h"
#include "sql/engine/catalog/rights/cluster_privileges.h"
#include "sql/engine/catalog/rights/rights.h"
#include "sql/engine/expression/functions/objects/object_text.h"
#include "sql/engine/views/catalog_rows.h"

namespace sql {
namespace {

// --- pg_catalog ---

Datum PolicyText(const SessionFacts& session, const Table& table, const Definition& condition) {
  return condition.empty() ? Datum() : Datum(ShownText(DisplayFor(session), &table, condition));
}

void FillPolicy(const SessionFacts& session, ViewRows* rows) {
  for (const Table* table : rows->ListedObjects()) {
    for (const Policy& policy : table->row_security.policies) {
      Array roles;
      for (const ObjectId role : policy.roles) roles.elements.push_back(RoleOidOf(session, role));
      const char command = policy.command == 0 ? '*' : NamesOfPrivileges(policy.command)[0].letter;
      rows->Add({{"oid", Number(policy.oid)},
                 {"polname", Text(policy.name)},
                 {"polrelid", Number(OidOf(*table))},
                 {"polcmd", Datum(std::string(1, command))},
                 {"polpermissive", Datum(policy.permissive)},
                 {"polroles", Datum(std::move(roles))},
                 {"polqual", PolicyText(session, *table, policy.visible)},
                 {"polwithcheck", PolicyText(session, *table, policy.check)}});
    }
  }
}

void FillPolicies(const SessionFacts& session, ViewRows* rows) {
  for (const Table* table : rows->ListedObjects()) {
    for (const Policy& policy : table->row_security.policies) {
      Array roles;
      for (const ObjectId role : policy.roles) {
        roles.elements.emplace_back(role == ObjectId() ? std::string("public")
                                                       : RoleNameOf(session, role));
      }
      std::ranges::sort(roles.elements, {}, [](const Datum& name) { return name.text(); });
      rows->Add(
          {{"schemaname", Text(table->schema)},
           {"tablename", Text(table->name)},
           {"policyname", Text(policy.name)},
           {"permissive", Datum(policy.permissive ? "PERMISSIVE" : "RESTRICTIVE")},
           {"roles", Datum(std::move(roles))},
           {"cmd", Datum(std::string(
                       policy.command == 0 ? "ALL" : NamesOfPrivileges(policy.command)[0].word))},
           {"qual", PolicyText(session, *table, policy.visible)},
           {"with_check", PolicyText(session, *table, policy.check)}});
    }
  }
}

// The OIDs are valid within one version of the catalog.
void FillDefaultAcls(const SessionFacts& session, ViewRows* rows) {
  const Catalog& catalog = session.catalog();
  const Object* const database = catalog.Find(catalog.scope().database);
  if (database == nullptr) return;
  int64_t oid = kFirstTableId;
  for (const auto& [key, acl] : database->acls) {
    const std::optional<DefaultAclKey> of = DefaultAclKey::Decode(key);
    if (!of) continue;
    rows->Add({{"oid", Number(oid++)},
               {"defaclrole", RoleOidOf(session, of->creator)},
               {"defaclnamespace", Number(static_cast<int64_t>(of->schema.value()))},
               {"defaclobjtype",
                Datum(std::string(
                    1, of->kind == AclKind::kSequence ? 'S' : static_cast<char>(of->kind)))},
               {"defaclacl", AclItems(session, acl)}});
  }
}

void FillParameterAcls(const SessionFacts& session, ViewRows* rows) {
  const Catalog& catalog = session.catalog();
  const std::string prefix = BuiltInSecurable(catalog, AclKind::kParameter, "").key;
  Acls acls;  // By name.
  for (const auto& [key, acl] : catalog.Find(kInitialDatabase)->acls) {
    if (key.starts_with(prefix)) acls[key.substr(prefix.size())] = acl;
  }
  for (const ClusterPrivilege which : kAllClusterPrivileges) {
    const std::string name(ParameterOf(which));
    if (acls.contains(name) || IsWithheld(catalog, which))
      acls[name] = AclOf(catalog, BuiltInSecurable(catalog, AclKind::kParameter, name));
  }
  int64_t oid = kFirstTableId;
  for (const auto& [name, acl] : acls) {
    rows->Add(
        {{"oid", Number(oid++)}, {"parname", Datum(name)}, {"paracl", AclItems(session, acl)}});
  }
}

void AddSharedDependencies(const SessionFacts& session, const Object& object, ViewRows* rows) {
  constexpr int64_t kDefaultAclClass = 826;
  const bool is_database = object.kind == Object::Kind::kDatabase;
  const auto add = [&](int64_t listing, int64_t dependent, ObjectId role, const char* type) {
    if (role == ObjectId()) return;
    // As in PostgreSQL, nothing is recorded about the roles that cannot be dropped.
    const Datum oid = RoleOidOf(session, role);
    if (static_cast<uint64_t>(oid.integer()) < kFirstTableId) return;
    ObjectId database = is_database ? ObjectId() : object.database;
    if (listing == kDefaultAclClass) database = object.id;
    rows->Add({{"dbid", Number(static_cast<int64_t>(database.value()))},
               {"classid", Number(listing)},
               {"objid", Number(dependent)},
               {"refclassid", Number(static_cast<int64_t>(ObjectClass::kRole))},
               {"refobjid", oid},
               {"deptype", Datum(type)}});
  };
  const auto add_owned = [&](int64_t listing, int64_t dependent, ObjectId owner,
                             const std::set<ObjectId>& roles) {
    add(listing, dependent, owner, "o");
    for (const ObjectId role : roles) {
      if (role != owner) add(listing, dependent, role, "a");
    }
  };
  std::set<ObjectId> in_own_acls;
  int64_t default_oid = kFirstTableId;  // As in FillDefaultAcls().
  for (const auto& [key, acl] : object.acls) {
    std::set<ObjectId> roles;
    for (const Grant& grant : acl) roles.insert({grant.grantee, grant.grantor});
    if (const std::optional<DefaultAclKey> of = DefaultAclKey::Decode(key)) {
      add_owned(kDefaultAclClass, default_oid++, of->creator, roles);
    } else {
      in_own_acls.merge(roles);
    }
  }
  add_owned(static_cast<int64_t>(ListingOf(object)), OidOf(object),
            OwnerOf(session.catalog(), object), in_own_acls);
  const auto* const table = object.As<Table>();
  if (table == nullptr) return;
  for (const Policy& policy : table->row_security.policies) {
    for (const ObjectId role : policy.roles)
      add(static_cast<int64_t>(ObjectClass::kPolicy), policy.oid, role, "r");
  }
}

void FillSharedDependencies(const SessionFacts& session, ViewRows* rows) {
  for (const Object* object : session.catalog().objects().Listed()) {
    if (object->kind != Object::Kind::kRole) AddSharedDependencies(session, *object, rows);
  }
}

// --- information_schema ---

// Adds a row for each privilege in `listed` that concerns the user's roles, and lets `describe`
// amend it. The views whose names begin with "role" leave out what others grant to PUBLIC.
template <bool kOfRoles>
void AddGrants(const SessionFacts& session, const Securable& securable, const Acl& acl,
               PrivilegeSet listed, ViewRows* rows,
               const std::function<void(PrivilegeSet)>& describe) {
  const Catalog& catalog = session.catalog();
  const Rights rights(catalog);
  for (const Grant& grant : acl) {
    const bool to_public = grant.grantee == ObjectId();
    if (!rights.HasRightsOf(grant.grantor) &&
        (to_public ? kOfRoles : !rights.HasRightsOf(grant.grantee)))
      continue;
    const bool owns = Rights(catalog, grant.grantee).HasRightsOf(securable.owner);
    for (const PrivilegeName& name : NamesOfPrivileges(grant.privileges & listed)) {
      rows->Add(
          {{"grantor", Text(RoleNameOf(session, grant.grantor))},
           {"grantee", to_public ? Datum("PUBLIC") : Text(RoleNameOf(session, grant.grantee))},
           {"privilege_type", Datum(std::string(name.word))},
           {"is_grantable", YesOrNo(owns || (grant.options & name.bit))}});
      describe(name.bit);
    }
  }
}

template <bool kOfRoles, bool kOfColumns>
void FillRelationGrants(const SessionFacts& session, ViewRows* rows) {
  const Catalog& catalog = session.catalog();
  ForEachTable(*rows, [&](const Table& table) {
    if (table.sequence || table.is_type() || table.is_materialized_view()) return;
    if (table.temporary() && table.schema != catalog.scope().temporary_schema) return;
    const auto name_table = [&] {
      rows->Amend({{"table_catalog", Text(session.database())},
                   {"table_schema", Text(table.schema)},
                   {"table_name", Text(table.name)}});
    };
    const Securable whole = SecurableOf(catalog, table);
    if (!kOfColumns) {
      return AddGrants<kOfRoles>(
          session, whole, AclOf(catalog, whole), UINT16_MAX, rows, [&](PrivilegeSet one) {
            name_table();
            rows->Amend({{"with_hierarchy", YesOrNo(one == privilege::kSelect)}});
          });
    }
    for (const Column& column : table.columns) {
      if (column.hidden) continue;
      Acl acl = AclOf(catalog, whole);
      for (const Grant& grant : AclOf(catalog, SecurableOf(catalog, table, column)))
        AddGrant(grant, &acl);
      AddGrants<kOfRoles>(session, whole, acl, AllPrivileges(AclKind::kColumn), rows,
                          [&](PrivilegeSet) {
                            name_table();
                            rows->Amend({{"column_name", Text(column.name)}});
                          });
    }
  });
}

template <bool kOfRoles>
void FillRoutineGrants(const SessionFacts& session, ViewRows* rows) {
  for (const Routine* routine : session.catalog().routines()) {
    const Securable securable = SecurableOf(session.catalog(), *routine);
    AddGrants<kOfRoles>(
        session, securable, AclOf(session.catalog(), securable), privilege::kExecute, rows,
        [&](PrivilegeSet) {
          rows->Amend({{"specific_catalog", Text(session.database())},
                       {"specific_schema", Text(routine->schema)},
                       {"specific_name", Datum(absl::StrCat(routine->name, "_", OidOf(*routine)))},
                       {"routine_catalog", Text(session.database())},
                       {"routine_schema", Text(routine->schema)},
                       {"routine_name", Text(routine->name)}});
        });
  }
}

template <bool kOfRoles>
void FillUsageGrants(const SessionFacts& session, ViewRows* rows) {
  for (const Table* object : rows->ListedObjects()) {
    if (!object->sequence && object->kind != Object::Kind::kDomain) continue;
    const Securable securable = SecurableOf(session.catalog(), *object);
    AddGrants<kOfRoles>(
        session, securable, AclOf(session.catalog(), securable), privilege::kUsage, rows,
        [&](PrivilegeSet) {
          rows->Amend({{"object_catalog", Text(session.database())},
                       {"object_schema", Text(object->schema)},
                       {"object_name", Text(object->name)},
                       {"object_type", Datum(object->sequence ? "SEQUENCE" : "DOMAIN")}});
        });
  }
}

constexpr absl::string_view kTableGrantColumns =
    "grantor name, grantee name, table_catalog name, table_schema name, table_name name, "
    "privilege_type text, is_grantable text, with_hierarchy text";
constexpr absl::string_view kColumnGrantColumns =
    "grantor name, grantee name, table_catalog name, table_schema name, table_name name, "
    "column_name name, privilege_type text, is_grantable text";
constexpr absl::string_view kRoutineGrantColumns =
    "grantor name, grantee name, specific_catalog name, specific_schema name, specific_name name, "
    "routine_catalog name, routine_schema name, routine_name name, privilege_type text, "
    "is_grantable text";
constexpr absl::string_view kUsageGrantColumns =
    "grantor name, grantee name, object_catalog name, object_schema name, object_name name, "
    "object_type text, privilege_type text, is_grantable text";

// clang-format off
constexpr SystemView kPrivilegeViews[] = {
    {3256, "pg_catalog", "pg_policy",
     "oid oid, polname name, polrelid oid, polcmd char, polpermissive bool, polroles oid[], "
     "polqual text, polwithcheck text",
     FillPolicy, 0, {{"polrelid", ObjectWithOid}}},
    {12024, "pg_catalog", "pg_policies",
     "schemaname name, tablename name, policyname name, permissive text, roles name[], "
     "cmd text, qual text, with_check text",
     FillPolicies, 0, {{"tablename", ObjectsNamed}}},
    {826, "pg_catalog", "pg_default_acl",
     "oid oid, defaclrole oid, defaclnamespace oid, defaclobjtype char, defaclacl text[]",
     FillDefaultAcls},
    {6243, "pg_catalog", "pg_parameter_acl",
     "oid oid, parname text, paracl text[]",
     FillParameterAcls},
    {1214, "pg_catalog", "pg_shdepend",
     "dbid oid, classid oid, objid oid, objsubid int4, refclassid oid, refobjid oid, "
     "deptype char",
     FillSharedDependencies, kReadsOwners},
    {12060, "information_schema", "table_privileges", kTableGrantColumns,
     FillRelationGrants<false, false>, kReadsOwners, {{"table_name", ObjectsNamed}}},
    {12061, "information_schema", "role_table_grants", kTableGrantColumns,
     FillRelationGrants<true, false>, kReadsOwners, {{"table_name", ObjectsNamed}}},
    {12403, "information_schema", "column_privileges", kColumnGrantColumns,
     FillRelationGrants<false, true>, kReadsOwners, {{"table_name", ObjectsNamed}},
     runtime::Level::k2},
    {12404, "information_schema", "role_column_grants", kColumnGrantColumns,
     FillRelationGrants<true, true>, kReadsOwners, {{"table_name", ObjectsNamed}},
     runtime::Level::k2},
    {12405, "information_schema", "routine_privileges", kRoutineGrantColumns,
     FillRoutineGrants<false>, 0, {}, runtime::Level::k2},
    {12406, "information_schema", "role_routine_grants", kRoutineGrantColumns,
     FillRoutineGrants<true>, 0, {}, runtime::Level::k2},
    {12407, "information_schema", "usage_privileges", kUsageGrantColumns,
     FillUsageGrants<false>, kReadsOwners, {}, runtime::Level::k2},
    {12408, "information_schema", "role_usage_grants", kUsageGrantColumns,
     FillUsageGrants<true>, kReadsOwners, {}, runtime::Level::k2},
};
// clang-format on

}  // namespace

SystemViews PrivilegeViews() { return kPrivilegeViews; }

}  // namespace sql
