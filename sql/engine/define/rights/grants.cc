#include "sql/engine/define/rights/grants.h"

#include <algorithm>
#include <map>
#include <optional>
#include <string>
#include <utility>

#include "absl/strings/ascii.h"
#include "runtime/base/status_macros.h"
#include "runtime/tasks/interrupt.h"
#include "sql/engine/catalog/objects/comments.h"
#include "sql/engine/catalog/rights/cluster_privileges.h"
#include "sql/engine/define/columns.h"
#include "sql/engine/define/commands.h"
#include "sql/engine/define/errors.h"
#include "sql/engine/define/names.h"
#include "sql/engine/define/owners.h"
#include "sql/engine/define/rights/acl_changes.h"
#include "sql/engine/types/type_definition.h"

namespace sql::define {
namespace {

using syntax::GrantPrivileges;

// By GrantPrivileges::On.
constexpr std::pair<AclKind, const char*> kGrantedKinds[] = {
    {AclKind::kTable, "relation"},      {AclKind::kSequence, "sequence"},
    {AclKind::kDatabase, "database"},   {AclKind::kSchema, "schema"},
    {AclKind::kType, "type"},           {AclKind::kType, "domain"},
    {AclKind::kFunction, "function"},   {AclKind::kFunction, "procedure"},
    {AclKind::kFunction, "routine"},    {AclKind::kLanguage, "language"},
    {AclKind::kParameter, "parameter"}, {AclKind::kLargeObject, "large object"},
};

absl::Status CheckPrivileges(PrivilegeSet wanted, PrivilegeSet possible, const char* noun) {
  const std::vector<PrivilegeName> invalid = NamesOfPrivileges(wanted & ~possible);
  if (invalid.empty()) return absl::OkStatus();
  const std::string word(invalid[0].bit == privilege::kTemporary ? "TEMP" : invalid[0].word);
  return Error(sqlstate::kInvalidGrantOperation, "invalid privilege type ", word, " for ", noun);
}

// Returns nullopt unless the securable is a parameter on which PUBLIC starts with SET.
std::optional<ClusterPrivilege> ClusterPrivilegeOf(const Securable& securable) {
  if (securable.kind != AclKind::kParameter) return std::nullopt;
  return FindClusterPrivilege(absl::AsciiStrToLower(std::string(securable.name)));
}

// The ACL of a parameter while none is stored, without a grant to PUBLIC.
Acl OwnersAcl(Securable securable) {
  securable.granted = 0;
  return InitialAcl(securable);
}

void WarnOfIdleRevoke(const std::string& parameter, Editor* editor) {
  const std::string name = absl::AsciiStrToLower(parameter);
  if (IsGuardedParameter(name)) return;
  editor->result().notices.push_back(
      {.sqlstate = sqlstate::kWarning,
       .message = absl::StrCat("REVOKE on parameter ", Quoted(parameter), " has no effect"),
       .detail = name.ends_with("_staleness")
                     ? "The privilege on isochron.read_timestamp covers all reads of the past."
                     : "No role needs a privilege for it."});
}

// One GRANT or REVOKE.
class Granter {
 public:
  Granter(const GrantPrivileges* written, Editor* editor)
      : written_(*written), editor_(*editor), catalog_(editor->catalog()) {}

  // Reads the grantees and the privileges. Call it first.
  absl::Status Read();
  absl::Status ChangeObject(const GrantTarget& target);
  absl::Status ChangeDefaults(const Role& creator, ObjectId schema);

 private:
  // Returns the ACL with the changes that the statement has made so far.
  Acl Current(const Securable& securable) const;
  void Store(const Securable& securable, Acl acl);
  absl::Status ChangeColumns(const Table& table, PrivilegeSet of_table);
  // `table` is set for a column. `all` says that ALL stands for `wanted`.
  absl::Status Change(const Securable& securable, const Table* table, PrivilegeSet wanted,
                      bool all);
  absl::Status Merge(ObjectId owner, ObjectId grantor, PrivilegeSet privileges, Acl* acl) const;
  void Warn(const char* state, std::string message) {
    editor_.result().notices.push_back({.sqlstate = state, .message = std::move(message)});
  }

  const GrantPrivileges& written_;
  Editor& editor_;
  const Catalog& catalog_;
  std::vector<ObjectId> grantees_;
  bool all_ = false;
  PrivilegeSet privileges_ = 0;
  std::vector<std::pair<std::string, PrivilegeSet>> columns_;
};

absl::Status Granter::Read() {
  ASSIGN_OR_RETURN(grantees_, editor_.FindRoles(written_.grantees, /*or_public=*/true));
  const auto [kind, noun] = kGrantedKinds[static_cast<size_t>(written_.on)];
  const bool defaults = written_.target == GrantPrivileges::Target::kDefaults;
  // GRANT ON TABLE also takes sequences.
  const PrivilegeSet possible =
      AllPrivileges(kind) | (kind == AclKind::kTable && !defaults ? privilege::kUsage : 0);
  for (const auto& [name, columns] : written_.privileges) {
    const PrivilegeSet one = name.empty() ? AllPrivileges(AclKind::kColumn) : FindPrivilege(name);
    if (one == 0 && name != "rule") {
      return Error(sqlstate::kSyntaxError, "unrecognized privilege type ", Quoted(name));
    }
    if (!columns.empty()) {
      if (defaults || kind != AclKind::kTable) {
        return Error(sqlstate::kInvalidGrantOperation,
                     defaults ? "default privileges cannot be set for columns"
                              : "column privileges are only valid for relations");
      }
      RETURN_IF_ERROR(CheckPrivileges(one, AllPrivileges(AclKind::kColumn), "column"));
      for (const std::string& column : columns) columns_.emplace_back(column, one);
    } else if (name.empty()) {
      all_ = true;
    } else {
      RETURN_IF_ERROR(CheckPrivileges(one, possible, noun));
      privileges_ |= one;
    }
  }
  return absl::OkStatus();
}

Acl Granter::Current(const Securable& securable) const {
  const Acls& acls = editor_.FindObject(securable.holder)->acls;
  const auto stored = acls.find(securable.key);
  const std::optional<ClusterPrivilege> which = ClusterPrivilegeOf(securable);
  if (!which.has_value()) return stored != acls.end() ? stored->second : InitialAcl(securable);
  Acl acl = stored != acls.end() ? stored->second : OwnersAcl(securable);
  if (!acls.contains(WithheldKey(*which)))
    AddGrant({ObjectId(), securable.owner, privilege::kSet}, &acl);
  return acl;
}

void Granter::Store(const Securable& securable, Acl acl) {
  Acls& acls = editor_.Edit<Object>(securable.holder)->acls;
  if (const std::optional<ClusterPrivilege> which = ClusterPrivilegeOf(securable)) {
    const auto to_public = FindGrantLike({ObjectId(), securable.owner}, &acl);
    if (to_public == acl.end() || (to_public->privileges & privilege::kSet) == 0) {
      editor_.result().need.Add(FeatureOfWithholding(*which));
      acls.try_emplace(WithheldKey(*which));
    } else {
      acls.erase(WithheldKey(*which));
      to_public->privileges ^= privilege::kSet;
      if (to_public->privileges == 0) acl.erase(to_public);
    }
  }
  acls.erase(securable.key);
  const bool may_be_absent =
      securable.kind == AclKind::kColumn || securable.kind == AclKind::kParameter;
  if (!may_be_absent || acl != OwnersAcl(securable)) acls[securable.key] = std::move(acl);
}

absl::Status Granter::Merge(ObjectId owner, ObjectId grantor, PrivilegeSet privileges,
                            Acl* acl) const {
  const PrivilegeSet none = 0;
  for (const ObjectId grantee : grantees_) {
    RETURN_IF_ERROR(
        written_.grants
            ? CheckAndAddGrant(
                  catalog_, owner,
                  {grantee, grantor, privileges, written_.grant_option ? privileges : none}, acl)
            : RemoveGrant(catalog_, owner,
                          {grantee, grantor, written_.grant_option ? none : privileges, privileges},
                          written_.cascade, acl));
  }
  return absl::OkStatus();
}

absl::Status Granter::Change(const Securable& securable, const Table* table, PrivilegeSet wanted,
                             bool all) {
  const Rights rights = editor_.rights();
  Acl acl = Current(securable);
  Acl in_force = table != nullptr ? Current(SecurableOf(catalog_, *table)) : Acl();
  in_force.insert(in_force.end(), acl.begin(), acl.end());
  const Grant best = BestGrantor(rights, securable.owner, in_force, wanted);
  const std::string name(securable.name);
  const std::string subject = table != nullptr ? OfRelation("column", name, *table) : Quoted(name);
  if (best.options == 0 && rights.On(securable) == 0) {
    if (table == nullptr) return PermissionDenied(securable);
    if ((rights.On(*table) & AllPrivileges(AclKind::kColumn)) == 0) {
      return Error(sqlstate::kInsufficientPrivilege, "permission denied for ", subject);
    }
  }
  if (best.options == 0 || (!all && best.options != wanted)) {
    Warn(written_.grants ? sqlstate::kPrivilegeNotGranted : sqlstate::kPrivilegeNotRevoked,
         absl::StrCat(best.options == 0 ? "no" : "not all", " privileges ",
                      written_.grants ? "were granted" : "could be revoked", " for ", subject));
  }
  RETURN_IF_ERROR(Merge(securable.owner, best.grantor, best.options, &acl));
  Store(securable, std::move(acl));
  return absl::OkStatus();
}

absl::Status Granter::ChangeColumns(const Table& table, PrivilegeSet of_table) {
  const PrivilegeSet possible = AllPrivileges(AclKind::kColumn);
  // To revoke a privilege on a table is to revoke it on each column too.
  std::vector<PrivilegeSet> wanted(table.columns.size(), written_.grants ? 0 : of_table & possible);
  for (const auto& [name, privileges] : columns_) {
    ASSIGN_OR_RETURN(const size_t position, RequireColumn(table, name));
    wanted[position] |= privileges;
  }
  for (size_t i = 0; i < wanted.size(); ++i) {
    const Column& column = table.columns[i];
    if (wanted[i] == 0 || column.is_index_expression()) continue;
    const Securable securable = SecurableOf(catalog_, table, column);
    if (column.hidden && !written_.grants && Current(securable).empty()) continue;
    RETURN_IF_ERROR(Change(securable, &table, wanted[i], wanted[i] == possible));
  }
  return absl::OkStatus();
}

absl::Status Granter::ChangeObject(const GrantTarget& target) {
  const Securable& securable = target.securable;
  const PrivilegeSet possible = AllPrivileges(securable.kind);
  PrivilegeSet wanted = all_ ? possible : privileges_;
  if (securable.kind == AclKind::kSequence && (wanted & ~possible)) {
    Warn(sqlstate::kWarning, absl::StrCat("sequence ", Quoted(target.table->name),
                                          " only supports USAGE, SELECT, and UPDATE privileges"));
    wanted &= possible;
  }
  RETURN_IF_ERROR(CheckPrivileges(wanted, possible, "table"));
  if (wanted != 0) RETURN_IF_ERROR(Change(securable, nullptr, wanted, all_));
  return target.table != nullptr ? ChangeColumns(*target.table, wanted) : absl::OkStatus();
}

// Returns what applies while no default privileges are stored under the key.
Acl InitialDefaults(const DefaultAclKey& key) {
  if (key.schema != ObjectId()) return {};
  Acl acl = {{key.creator, key.creator, AllPrivileges(key.kind)}};
  AddGrant({ObjectId(), key.creator, PublicPrivileges(key.kind)}, &acl);
  SortAcl(&acl);
  return acl;
}

Acl DefaultsUnder(const Object& database, const DefaultAclKey& key) {
  const auto stored = database.acls.find(key.Encode());
  return stored != database.acls.end() ? stored->second : InitialDefaults(key);
}

absl::Status Granter::ChangeDefaults(const Role& creator, ObjectId schema) {
  const DefaultAclKey key{kGrantedKinds[static_cast<size_t>(written_.on)].first, creator.id,
                          schema};
  if (key.kind == AclKind::kSchema && schema != ObjectId()) {
    return Error(sqlstate::kInvalidGrantOperation,
                 "cannot use IN SCHEMA clause when using GRANT/REVOKE ON SCHEMAS");
  }
  Object* const database = editor_.Edit<Object>(catalog_.scope().database);
  Acl acl = DefaultsUnder(*database, key);
  RETURN_IF_ERROR(
      Merge(creator.id, creator.id, all_ ? AllPrivileges(key.kind) : privileges_, &acl));
  SortAcl(&acl);
  database->acls.erase(key.Encode());
  if (acl != InitialDefaults(key)) database->acls[key.Encode()] = std::move(acl);
  return absl::OkStatus();
}

absl::Status AlterDefaultPrivileges(const GrantPrivileges& written, Editor* editor) {
  Granter granter(&written, editor);
  RETURN_IF_ERROR(granter.Read());
  std::vector<ObjectId> schemas;
  for (const syntax::Name& name : written.names) {
    ASSIGN_OR_RETURN(const Object* const schema,
                     ResolveUnqualified(*editor, syntax::ObjectKind::kSchema, name.back()));
    schemas.push_back(schema->id);
  }
  if (schemas.empty()) schemas.emplace_back();
  for (const syntax::RoleName& name :
       written.creators.empty() ? std::vector<syntax::RoleName>(1) : written.creators) {
    ASSIGN_OR_RETURN(const Role* const creator, editor->FindRole(name));
    RETURN_IF_ERROR(RequireMembership(*editor, *creator));
    for (const ObjectId schema : schemas) RETURN_IF_ERROR(granter.ChangeDefaults(*creator, schema));
  }
  return absl::OkStatus();
}

}  // namespace

absl::Status Apply(const GrantPrivileges& written, Editor* editor) {
  if (written.target == GrantPrivileges::Target::kDefaults)
    return AlterDefaultPrivileges(written, editor);
  if (written.grantor && editor->NameOf(*written.grantor) != editor->session().user()) {
    RETURN_IF_ERROR(editor->FindRole(*written.grantor).status());
    return Error(sqlstate::kFeatureNotSupported, "grantor must be current user");
  }
  ASSIGN_OR_RETURN(const std::vector<GrantTarget> targets, FindGrantTargets(*editor, written));
  Granter granter(&written, editor);
  RETURN_IF_ERROR(granter.Read());
  for (const GrantTarget& target : targets) {
    RETURN_IF_ERROR(runtime::CheckInterrupt());
    RETURN_IF_ERROR(granter.ChangeObject(target));
  }
  if (written.grants || written.on != GrantPrivileges::On::kParameter) return absl::OkStatus();
  for (const syntax::Name& name : written.names) WarnOfIdleRevoke(name.back(), editor);
  return absl::OkStatus();
}

void ApplyDefaultPrivileges(Editor* editor) {
  const Catalog& catalog = editor->original();
  if (!catalog.enforces_rights()) return;
  const Object& database = *catalog.FindDatabase(catalog.scope().database);
  for (const auto& [id, created] : editor->Changes()) {
    if (created == nullptr || catalog.Find(id) != nullptr || created->kind == Object::Kind::kRole)
      continue;
    Object* const object = editor->Edit<Object>(id);
    const Table* const table = object->As<Table>();
    if (table != nullptr && table->sequence && table->sequence->owner_table) {
      object->owner = editor->Find(*table->sequence->owner_table)->owner;
    }
    if (!object->acls.empty() || database.acls.empty()) continue;
    const DefaultAclKey everywhere{SecurableOf(catalog, *object).kind, OwnerOf(catalog, *object)};
    Acl acl = DefaultsUnder(database, everywhere);
    if (const Object* const schema = catalog.FindSchema(object->schema)) {
      for (const Grant& grant :
           DefaultsUnder(database, {everywhere.kind, everywhere.creator, schema->id})) {
        AddGrant(grant, &acl);
      }
    }
    SortAcl(&acl);
    if (acl != InitialDefaults(everywhere)) object->acls[CommentKey()] = std::move(acl);
  }
}

void MoveAclsOfSchema(const Object& schema, Object* heir, Editor* editor) {
  const Catalog& catalog = editor->original();
  if (!catalog.enforces_rights()) return;
  const Securable securable = SecurableOf(catalog, schema);
  if (heir != nullptr) {
    heir->owner = {.id = securable.owner};
    heir->acls[CommentKey()] = AclOf(catalog, securable);
  }
  const ObjectId database = catalog.scope().database;
  const Acls& before = editor->FindObject(database)->acls;
  Acls after;
  for (const auto& [key, acl] : before) {
    std::optional<DefaultAclKey> defaults = DefaultAclKey::Decode(key);
    if (!defaults || defaults->schema != schema.id) {
      if (securable.holder != database || key != securable.key) after[key] = acl;
    } else if (heir != nullptr) {
      defaults->schema = heir->id;
      after[defaults->Encode()] = acl;
    }
  }
  if (after != before) editor->Edit<Object>(database)->acls = std::move(after);
}

absl::Status CheckUsageOfTypes(Editor* editor) {
  const Catalog& catalog = editor->original();
  const Rights rights(catalog);
  if (rights.is_superuser()) return absl::OkStatus();
  for (const Table* table : editor->Changed()) {
    const Table* const old = catalog.FindTable(table->id);
    for (const Column& column : table->columns) {
      if (!column.type.definition) continue;
      const std::optional<size_t> before =
          old != nullptr ? old->FindColumn(column.id) : std::nullopt;
      const uint32_t oid = column.type.definition->oid;
      if (before && old->columns[*before].type.definition &&
          old->columns[*before].type.definition->oid == oid) {
        continue;
      }
      const Object* const type = catalog.Find(ObjectId(oid));
      if (type != nullptr && type->is_type())
        RETURN_IF_ERROR(rights.Require(*type, privilege::kUsage));
    }
  }
  return absl::OkStatus();
}

}  // namespace sql::define
