#include "sql/engine/catalog/rights/privileges.h"

#include <algorithm>
#include <set>

#include "absl/strings/ascii.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"
#include "sql/engine/catalog/key_space.h"
#include "sql/engine/catalog/object_kinds.h"
#include "sql/engine/catalog/objects/comments.h"
#include "sql/engine/catalog/rights/cluster_privileges.h"

namespace sql {
namespace {

constexpr PrivilegeName kPrivilegeNames[] = {
    {privilege::kInsert, 'a', "INSERT"},
    {privilege::kSelect, 'r', "SELECT"},
    {privilege::kUpdate, 'w', "UPDATE"},
    {privilege::kDelete, 'd', "DELETE"},
    {privilege::kTruncate, 'D', "TRUNCATE"},
    {privilege::kReferences, 'x', "REFERENCES"},
    {privilege::kTrigger, 't', "TRIGGER"},
    {privilege::kExecute, 'X', "EXECUTE"},
    {privilege::kUsage, 'U', "USAGE"},
    {privilege::kCreate, 'C', "CREATE"},
    {privilege::kTemporary, 'T', "TEMPORARY"},
    {privilege::kConnect, 'c', "CONNECT"},
    {privilege::kSet, 's', "SET"},
    {privilege::kAlterSystem, 'A', "ALTER SYSTEM"},
};

// The first bytes of the keys that comments do not have (comments.h).
constexpr char kBuiltInAcl = 'B';
constexpr char kDefaultAcl = 'D';

std::string_view NounOfBuiltIn(AclKind kind) {
  if (kind == AclKind::kFunction) return "function";
  return kind == AclKind::kLanguage ? "language" : "parameter";
}

bool IsBuiltInSchema(const Object& object) {
  return object.kind == Object::Kind::kSchema && object.id.value() < kFirstTableId;
}

}  // namespace

std::vector<PrivilegeName> NamesOfPrivileges(PrivilegeSet set) {
  std::vector<PrivilegeName> names;
  for (const PrivilegeName& name : kPrivilegeNames) {
    if (set & name.bit) names.push_back(name);
  }
  return names;
}

PrivilegeSet FindPrivilege(std::string_view word) {
  const std::string upper = absl::AsciiStrToUpper(std::string(word));
  for (const PrivilegeName& name : kPrivilegeNames) {
    if (name.word == upper) return name.bit;
  }
  return upper == "TEMP" ? privilege::kTemporary : 0;
}

PrivilegeSet AllPrivileges(AclKind kind) {
  switch (kind) {
    case AclKind::kTable:
      return AllPrivileges(AclKind::kColumn) | privilege::kDelete | privilege::kTruncate |
             privilege::kTrigger;
    case AclKind::kColumn:
      return privilege::kInsert | privilege::kSelect | privilege::kUpdate | privilege::kReferences;
    case AclKind::kSequence:
      return privilege::kSelect | privilege::kUpdate | privilege::kUsage;
    case AclKind::kDatabase:
      return privilege::kCreate | privilege::kTemporary | privilege::kConnect;
    case AclKind::kFunction:
      return privilege::kExecute;
    case AclKind::kLargeObject:
      return privilege::kSelect | privilege::kUpdate;
    case AclKind::kSchema:
      return privilege::kUsage | privilege::kCreate;
    case AclKind::kParameter:
      return privilege::kSet | privilege::kAlterSystem;
    case AclKind::kLanguage:
    case AclKind::kType:
      return privilege::kUsage;
  }
  return 0;
}

PrivilegeSet PublicPrivileges(AclKind kind) {
  if (kind == AclKind::kDatabase) return privilege::kTemporary | privilege::kConnect;
  const bool open =
      kind == AclKind::kFunction || kind == AclKind::kLanguage || kind == AclKind::kType;
  return open ? AllPrivileges(kind) : 0;
}

ObjectId BuiltInOwner(const Catalog& catalog) {
  return catalog.enforces_rights() ? catalog.Find(kDatabaseOwnerRole)->owner.id : kBuiltInOwner;
}

std::string OwnerNameOf(const Catalog& catalog, const Object& object) {
  const Role* const owner = catalog.FindRole(RoleReference{.id = OwnerOf(catalog, object)});
  // Until rights are enforced, an owner need not have a role.
  return owner != nullptr && !owner->name.empty() ? owner->name : object.owner.name;
}

ObjectId OwnerOf(const Catalog& catalog, const Object& object) {
  if (const Role* const role = catalog.FindRole(object.owner)) return role->id;
  const bool of_database =
      catalog.enforces_rights() && IsBuiltInSchema(object) && object.name == "public";
  return of_database ? kDatabaseOwnerRole : BuiltInOwner(catalog);
}

Securable SecurableOf(const Catalog& catalog, const Object& object) {
  // Like a column, an object without privileges has an empty ACL.
  const AclKind kind = RecordOf(object.kind).privileges.value_or(AclKind::kColumn);
  CommentPlace place = PlaceOfComment(object, catalog.scope().database);
  Securable securable{.kind = kind,
                      .noun = NounOf(object),
                      .name = object.name,
                      .owner = OwnerOf(catalog, object),
                      .holder = place.holder,
                      .key = std::move(place.key),
                      .granted = PublicPrivileges(kind)};
  if (object.kind == Object::Kind::kLargeObject) securable.outside = &object;
  if (IsBuiltInSchema(object)) securable.granted = privilege::kUsage;
  if (object.kind == Object::Kind::kSystemView) {
    // A view that is not for everybody names the role that may read it (catalog_builtins.cc).
    securable.holder = catalog.scope().database;
    securable.granted = privilege::kSelect;
    if (!object.acls.empty()) securable.grantee = object.acls.begin()->second.front().grantee;
    if (securable.grantee == kBuiltInOwner) securable.granted = 0;
  }
  return securable;
}

Securable SecurableOf(const Catalog& catalog, const Table& table, const Column& column) {
  const ObjectId database = catalog.scope().database;
  const ColumnId number(ColumnNumberOf(table, column));
  return {.kind = AclKind::kColumn,
          .noun = "column",
          .name = column.name,
          .owner = OwnerOf(catalog, table),
          .holder = table.kind == Object::Kind::kSystemView ? database : table.id,
          .key = PlaceOfComment(table, database, CommentKey(number)).key};
}

Securable BuiltInSecurable(const Catalog& catalog, AclKind kind, std::string_view name,
                           std::string_view identity, bool open) {
  PrivilegeSet granted = open ? PublicPrivileges(kind) : PrivilegeSet();
  std::string key_name(name);
  if (kind == AclKind::kParameter && IsGuardedParameter(absl::AsciiStrToLower(key_name))) {
    absl::AsciiStrToLower(&key_name);
    const std::optional<ClusterPrivilege> which = FindClusterPrivilege(key_name);
    if (which.has_value() && !IsWithheld(catalog, *which)) granted = privilege::kSet;
  }
  return {
      .kind = kind,
      .noun = NounOfBuiltIn(kind),
      .name = name,
      .owner = BuiltInOwner(catalog),
      .holder = kind == AclKind::kParameter ? kInitialDatabase : catalog.scope().database,
      .key = std::string{kBuiltInAcl, static_cast<char>(kind)}.append(key_name).append(identity),
      .granted = granted};
}

const Acl* StoredAcl(const Catalog& catalog, const Securable& securable) {
  const Object* const holder =
      securable.outside != nullptr ? securable.outside : catalog.Find(securable.holder);
  if (holder == nullptr) return nullptr;
  const auto found = holder->acls.find(securable.key);
  return found != holder->acls.end() ? &found->second : nullptr;
}

Acl InitialAcl(const Securable& securable) {
  if (securable.kind == AclKind::kColumn) return {};
  Acl acl = {{securable.owner, securable.owner, AllPrivileges(securable.kind)}};
  if (securable.granted == 0) return acl;
  // This is PostgreSQL's order, in which the defaults of a kind come first.
  const bool first = securable.granted == PublicPrivileges(securable.kind);
  acl.insert(first ? acl.begin() : acl.end(),
             {securable.grantee, securable.owner, securable.granted});
  return acl;
}

Acl AclOf(const Catalog& catalog, const Securable& securable) {
  const Acl* const stored = StoredAcl(catalog, securable);
  if (stored == nullptr) return InitialAcl(securable);
  Acl acl = *stored;
  if (securable.kind == AclKind::kParameter)
    AddGrant({ObjectId(), securable.owner, securable.granted}, &acl);
  return acl;
}

Acl::iterator FindGrantLike(const Grant& grant, Acl* acl) {
  return std::ranges::find_if(*acl, [&grant](const Grant& item) {
    return item.grantee == grant.grantee && item.grantor == grant.grantor;
  });
}

void AddGrant(const Grant& grant, Acl* acl) {
  const auto item = FindGrantLike(grant, acl);
  if (item != acl->end()) {
    item->privileges |= grant.privileges;
    item->options |= grant.options;
  } else if (grant.privileges != 0) {
    acl->push_back(grant);
  }
}

std::string AclItemText(std::string_view grantee, const Grant& grant, std::string_view grantor) {
  const auto quoted = [](std::string_view name) {
    const auto plain = [](char c) { return absl::ascii_isalnum(c) || c == '_'; };
    if (std::ranges::all_of(name, plain)) return std::string(name);
    return absl::StrCat("\"", absl::StrReplaceAll(std::string(name), {{"\"", "\"\""}}), "\"");
  };
  std::string text = quoted(grantee) + "=";
  for (const PrivilegeName& name : NamesOfPrivileges(grant.privileges)) {
    text += name.letter;
    if (grant.options & name.bit) text += '*';
  }
  return text + "/" + quoted(grantor);
}

std::string DefaultAclKey::Encode() const {
  return absl::StrCat(std::string{kDefaultAcl, static_cast<char>(kind)}, creator.value(), ".",
                      schema.value());
}

std::optional<DefaultAclKey> DefaultAclKey::Decode(std::string_view key) {
  const size_t dot = key.find('.');
  uint64_t creator = 0;
  uint64_t schema = 0;
  if (!key.starts_with(kDefaultAcl) || dot == std::string_view::npos ||
      !absl::SimpleAtoi(std::string(key.substr(2, dot - 2)), &creator) ||
      !absl::SimpleAtoi(std::string(key.substr(dot + 1)), &schema)) {
    return std::nullopt;
  }
  return DefaultAclKey{static_cast<AclKind>(key[1]), ObjectId(creator), ObjectId(schema)};
}

void DropOrphanedAcls(Table* table) {
  if (table->acls.empty()) return;
  std::set<std::string> keys = {CommentKey()};
  for (const Column& column : table->columns) keys.insert(CommentKey(column.id));
  std::erase_if(table->acls, [&keys](const auto& entry) { return !keys.contains(entry.first); });
}

std::vector<ObjectId> RolesNamedBy(const Object& object) {
  std::set<ObjectId> roles;
  for (const auto& [key, acl] : object.acls) {
    if (const std::optional<DefaultAclKey> of = DefaultAclKey::Decode(key))
      roles.insert(of->creator);
    for (const Grant& grant : acl) roles.insert({grant.grantee, grant.grantor});
  }
  if (const Table* const table = object.As<Table>()) {
    for (const Policy& policy : table->row_security.policies) {
      roles.insert(policy.roles.begin(), policy.roles.end());
    }
  } else if (const Role* const member = object.As<Role>()) {
    for (const Role::Membership& membership : member->memberships) roles.insert(membership.role);
  }
  roles.erase(ObjectId());
  return {roles.begin(), roles.end()};
}

}  // namespace sql
