#include "sql/engine/define/owners.h"

#include <algorithm>
#include <map>
#include <string>
#include <vector>

#include "absl/strings/str_join.h"
#include "runtime/base/status_macros.h"
#include "sql/engine/catalog/objects/comments.h"
#include "sql/engine/define/commands.h"
#include "sql/engine/define/drop.h"
#include "sql/engine/define/errors.h"
#include "sql/engine/define/features.h"
#include "sql/engine/define/publications.h"
#include "sql/engine/define/rights/acl_changes.h"
#include "sql/engine/define/subscriptions.h"

namespace sql::define {
namespace {

// Whether the object's own ACLs have this key. A database also holds those of built-in things.
bool IsOwnAcl(const Object& object, const std::string& key) {
  return object.kind != Object::Kind::kDatabase || key == CommentKey();
}

// REASSIGN OWNED and DROP OWNED reach the current database's objects, and all databases.
std::vector<const Object*> ObjectsInReach(const Catalog& catalog) {
  std::vector<const Object*> objects = catalog.objects().Listed();
  std::erase_if(objects, [&catalog](const Object* object) {
    return object->kind == Object::Kind::kRole || (object->kind != Object::Kind::kDatabase &&
                                                   object->database != catalog.scope().database);
  });
  return objects;
}

bool IsOwnedBy(const Catalog& catalog, const Object& object, ObjectId role) {
  const Role* const owner = catalog.FindRole(object.owner);
  return owner != nullptr && owner->id == role;
}

// Takes the role out of the ACLs and the policies of an object.
absl::Status Forget(ObjectId role, Object* object, const Catalog& catalog) {
  const bool elsewhere = object->database != catalog.scope().database;
  Acls kept;
  for (auto [key, acl] : object->acls) {
    const std::optional<DefaultAclKey> defaults = DefaultAclKey::Decode(key);
    const bool in_reach = !elsewhere || !defaults;
    if (in_reach && defaults && defaults->creator == role) continue;
    if (in_reach) RETURN_IF_ERROR(RevokeEverything(catalog, OwnerOf(catalog, *object), role, &acl));
    const bool may_be_absent = key.starts_with(static_cast<char>(CommentOn::kColumn)) ||
                               (defaults && defaults->schema != ObjectId());
    if (!acl.empty() || !may_be_absent) kept[key] = std::move(acl);
  }
  object->acls = std::move(kept);
  if (Table* const table = object->As<Table>()) {
    for (Policy& policy : table->row_security.policies) std::erase(policy.roles, role);
    std::erase_if(table->row_security.policies,
                  [](const Policy& policy) { return policy.roles.empty(); });
  }
  return absl::OkStatus();
}

// Returns the lines of DROP ROLE's detail for an object of the current database.
std::vector<std::string> TiesOf(const Editor& editor, const Object& object, ObjectId role) {
  const std::string whole = Describe(editor, {Part::Kind::kObject, object.id});
  if (IsOwnedBy(editor.original(), object, role)) return {"owner of " + whole};
  std::vector<std::string> lines;
  const auto has_role = [role](const Grant& grant) {
    return grant.grantee == role || grant.grantor == role;
  };
  for (const auto& [key, acl] : object.acls) {
    const std::optional<DefaultAclKey> defaults = DefaultAclKey::Decode(key);
    if (std::ranges::none_of(acl, has_role) && !(defaults && defaults->creator == role)) continue;
    std::string line = "privileges for " + whole;
    if (defaults) {
      line = "default privileges in " + whole;
    } else if (key.starts_with(static_cast<char>(CommentOn::kBuiltInSchema))) {
      line = "privileges for schema " + key.substr(1);
    } else if (!IsOwnAcl(object, key)) {
      line = "privileges for built-in objects in " + whole;
    }
    if (std::ranges::count(lines, line) == 0) lines.push_back(std::move(line));
  }
  if (const Table* const table = object.As<Table>()) {
    for (const Policy& policy : table->row_security.policies) {
      if (std::ranges::count(policy.roles, role) == 0) continue;
      lines.push_back(absl::StrCat("target of policy ", policy.name, " on ", whole));
    }
  }
  return lines;
}

}  // namespace

absl::Status RequireOwner(const Editor& editor, const CatalogObject& object) {
  absl::Status owns = editor.rights().RequireOwner(*object.table);
  if (owns.ok() || object.index == nullptr) return owns;
  return Error(sqlstate::kInsufficientPrivilege, "must be owner of index ", object.index->name);
}

absl::Status RequireRightToDrop(const Editor& editor, const Object& object, const Index* index) {
  const Object* const schema = editor.catalog().FindSchema(object.schema);
  // All roles of a session share its temporary schema, but each drops only its own objects.
  if (schema != nullptr && object.kind != Object::Kind::kExtension && !object.temporary() &&
      editor.rights().Owns(*schema)) {
    return absl::OkStatus();
  }
  if (index != nullptr) return RequireOwner(editor, {object.As<Table>(), index});
  return editor.rights().RequireOwner(object);
}

absl::Status RequireMembership(const Editor& editor, const Role& role) {
  if (editor.rights().IsMemberOf(role.id)) return absl::OkStatus();
  return Error(sqlstate::kInsufficientPrivilege, "must be member of role ", Quoted(role.name));
}

absl::Status CheckNewOwner(const Editor& editor, const Object& object, const Role& owner) {
  const Catalog& catalog = editor.catalog();
  const Rights rights = editor.rights();
  if (object.kind == Object::Kind::kSubscription) return CheckSubscriptionOwner(object, owner);
  if (rights.is_superuser() || OwnerOf(catalog, object) == owner.id) return absl::OkStatus();
  RETURN_IF_ERROR(RequireMembership(editor, owner));
  if (const auto* const publication = object.As<Publication>()) {
    return CheckPublicationOwner(catalog, *publication, owner);
  }
  if (object.kind == Object::Kind::kSchema) {
    return rights.Require(*catalog.FindDatabase(object.database), privilege::kCreate);
  }
  if (object.kind != Object::Kind::kDatabase) {
    return Rights(catalog, owner.id).RequireOnSchema(object.schema, privilege::kCreate);
  }
  if (rights.Has(&Role::Attributes::creates_databases)) return absl::OkStatus();
  return Error(sqlstate::kInsufficientPrivilege, "permission denied to change owner of database");
}

void GiveTo(const Catalog& catalog, ObjectId owner, Object* object) {
  const ObjectId old = OwnerOf(catalog, *object);
  object->owner = {.id = owner};
  for (auto& [key, acl] : object->acls) {
    if (!IsOwnAcl(*object, key)) continue;
    Acl given;
    for (Grant grant : acl) {
      if (grant.grantee == old) grant.grantee = owner;
      if (grant.grantor == old) grant.grantor = owner;
      AddGrant(grant, &given);
    }
    acl = std::move(given);
  }
}

absl::Status CheckNothingDependsOn(const Editor& editor, const Role& role) {
  const Catalog& catalog = editor.original();
  std::vector<std::string> lines;
  std::map<std::string, size_t> elsewhere;
  for (const Object* object : catalog.objects().Listed()) {
    // A temporary object may outlive its session for a moment.
    if (object->kind == Object::Kind::kRole || object->temporary()) continue;
    if (!IsOwnedBy(catalog, *object, role.id) &&
        std::ranges::count(RolesNamedBy(*object), role.id) == 0) {
      continue;
    }
    if (object->kind == Object::Kind::kDatabase || object->database == catalog.scope().database) {
      std::ranges::copy(TiesOf(editor, *object, role.id), std::back_inserter(lines));
    } else {
      ++elsewhere[catalog.Find(object->database)->name];
    }
  }
  for (const auto& [database, count] : elsewhere) {
    lines.push_back(
        absl::StrCat(count, count == 1 ? " object" : " objects", " in database ", database));
  }
  if (lines.empty()) return absl::OkStatus();
  return SqlError({.sqlstate = sqlstate::kDependentObjects,
                   .message = absl::StrCat("role ", Quoted(role.name),
                                           " cannot be dropped because some objects depend on it"),
                   .detail = absl::StrJoin(lines, "\n")});
}

absl::Status Apply(const syntax::AlterLargeObject& written, Editor* editor) {
  editor->result().need.Add(runtime::feature::kLargeObjectOwners);
  const ObjectId database = editor->catalog().scope().database;
  auto* const head = editor->Edit<Object>(IdOfLargeObject(database, written.oid));
  RETURN_IF_ERROR(editor->rights().RequireOwner(*head));
  return editor->SetOwner(written.owner, head);
}

absl::Status Apply(const syntax::ChangeOwned& written, Editor* editor) {
  const Catalog& catalog = editor->catalog();
  ASSIGN_OR_RETURN(const std::vector<ObjectId> roles, editor->FindRoles(written.roles));
  const Role* heir = nullptr;
  if (written.new_owner) {
    ASSIGN_OR_RETURN(heir, editor->FindRole(*written.new_owner));
  }
  const Rights rights = editor->rights();
  const auto may_act_as = [&rights](ObjectId role) { return rights.HasRightsOf(role); };
  if (!std::ranges::all_of(roles, may_act_as) || (heir != nullptr && !may_act_as(heir->id))) {
    return Error(sqlstate::kInsufficientPrivilege, "permission denied to ",
                 heir != nullptr ? "reassign" : "drop", " objects");
  }
  std::vector<Part> dropped;
  for (const Object* object : ObjectsInReach(catalog)) {
    for (const ObjectId role : roles) {
      const bool owned = IsOwnedBy(catalog, *object, role);
      if (heir != nullptr) {
        if (!owned || role == heir->id) continue;
        RETURN_IF_ERROR(CheckNewOwner(*editor, *object, *heir));
        GiveTo(catalog, heir->id, editor->Edit<Object>(object->id));
      } else if (owned && object->kind != Object::Kind::kDatabase &&
                 object->kind != Object::Kind::kSubscription) {
        dropped.push_back({Part::Kind::kObject, object->id});
      } else if (std::ranges::count(RolesNamedBy(*object), role) > 0) {
        RETURN_IF_ERROR(Forget(role, editor->Edit<Object>(object->id), catalog));
      }
    }
  }
  return DropParts(dropped, written.cascade, editor);
}

}  // namespace sql::define
