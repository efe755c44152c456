// CREATE, ALTER and DROP ROLE, and the stored defaults of settings for roles and databases.
#include <algorithm>
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "runtime/status_macros.h"
#include "sql/catalog/comments.h"
#include "sql/catalog/key_space.h"
#include "sql/define/commands.h"
#include "sql/define/errors.h"
#include "sql/define/names.h"

namespace sql::define {
namespace {

absl::Status CheckRoleNameFree(const Editor& editor, const std::string& name) {
  if (name.starts_with("pg_") || name == "public" || name == "none") {
    return Error(sqlstate::kReservedName, "role name ", Quoted(name), " is reserved");
  }
  if (editor.original().FindRole(name) == nullptr) return absl::OkStatus();
  return Error(sqlstate::kDuplicateObject, "role ", Quoted(name), " already exists");
}

// A role inherits the comment on a trusted user of its name.
void AdoptComment(Role* role, Editor* editor) {
  const CommentPlace place = PlaceOfRoleComment(editor->original(), role->name);
  if (const std::string* const text = FindComment(editor->original(), place)) {
    role->comments.try_emplace(CommentKey(), *text);
    editor->Edit<Object>(place.holder)->comments.erase(place.key);
  }
}

// A dropped role's OID must not come back while objects have it as their owner.
absl::StatusOr<ObjectId> NewRoleId(const Editor& editor) {
  const ObjectSet& objects = editor.original().objects();
  // Release 0.1.0 does not reserve its OIDs. It takes the next one after the highest.
  uint32_t least = kFirstTableId;
  for (const Role* role : editor.original().roles()) least = std::max(least, OidOf(*role) + 1);
  for (;;) {
    ASSIGN_OR_RETURN(const uint32_t oid, editor.context().new_role_oid(least));
    if (objects.Listed(ObjectSet::List::UsersOf(IdOfRole(oid))).empty()) return IdOfRole(oid);
    least = oid + 1;
  }
}

absl::StatusOr<Role*> CreateRole(const std::string& name, Editor* editor) {
  RETURN_IF_ERROR(CheckRoleNameFree(*editor, name));
  ASSIGN_OR_RETURN(const ObjectId id, NewRoleId(*editor));
  Role* const role =
      editor->Add({.id = id, .schema = "", .name = name, .kind = Object::Kind::kRole})->As<Role>();
  AdoptComment(role, editor);
  return role;
}

absl::StatusOr<Role*> EditRole(const std::string& name, Editor* editor) {
  if (const Role* const role = editor->original().FindRole(name)) {
    return editor->Edit<Role>(role->id);
  }
  return SqlError(
      {.sqlstate = sqlstate::kUndefinedObject,
       .message = absl::StrCat("role ", Quoted(name), " does not exist"),
       .hint = "A trusted client can log in without a role. Create the role with CREATE ROLE."});
}

// Returns the databases that keep defaults of the role, ready for editing.
std::vector<DatabaseDefinition*> EditKeepersOfDefaults(const std::string& role, Editor* editor) {
  std::vector<DatabaseDefinition*> keepers;
  for (const DatabaseDefinition* database : editor->original().databases()) {
    if (std::ranges::count(database->settings, role, &StoredSetting::role) == 0) continue;
    keepers.push_back(editor->Edit<DatabaseDefinition>(database->id));
  }
  return keepers;
}

// Returns the database that keeps the defaults. It may be named by an alias.
absl::StatusOr<const Object*> KeeperOfDefaults(const Editor& editor, const std::string& name) {
  const Catalog& catalog = editor.original();
  if (name == editor.session().database()) return catalog.Find(catalog.scope().database);
  if (name.empty() || std::ranges::count(editor.context().database_aliases, name) > 0) {
    return catalog.Find(kInitialDatabase);
  }
  return ResolveUnqualified(editor, syntax::ObjectKind::kDatabase, name);
}

// The edit of the role makes a concurrent DROP ROLE or RENAME conflict. A trusted user gets a role
// with its first default, so that others can see and drop that default.
absl::Status EditRoleOfDefault(const std::string& name, bool resets, Editor* editor) {
  if (name != editor->session().user() || editor->original().FindRole(name) != nullptr) {
    return EditRole(name, editor).status();
  }
  if (resets) return absl::OkStatus();
  ASSIGN_OR_RETURN(Role* const role, CreateRole(name, editor));
  role->can_login = true;
  return absl::OkStatus();
}

}  // namespace

absl::Status Apply(const syntax::ChangeRole& written, Editor* editor) {
  const std::string& name = written.name.empty() ? editor->session().user() : written.name;
  ASSIGN_OR_RETURN(Role* const role,
                   written.create ? CreateRole(name, editor) : EditRole(name, editor));
  if (written.can_login.has_value()) role->can_login = *written.can_login;
  if (written.password.has_value()) role->verifier = editor->context().verifier;
  return absl::OkStatus();
}

absl::Status Apply(const syntax::RenameRole& written, Editor* editor) {
  if (written.from == editor->session().user()) {
    return Error(sqlstate::kFeatureNotSupported, "session user cannot be renamed");
  }
  ASSIGN_OR_RETURN(Role* const role, EditRole(written.from, editor));
  RETURN_IF_ERROR(CheckRoleNameFree(*editor, written.to));
  role->name = written.to;
  AdoptComment(role, editor);
  for (const Object* object : editor->original().objects().Listed()) {
    if (object->owner.name != written.from) continue;
    editor->Edit<Object>(object->id)->owner = editor->original().ReferenceTo(*role);
  }
  for (DatabaseDefinition* keeper : EditKeepersOfDefaults(written.from, editor)) {
    for (StoredSetting& setting : keeper->settings) {
      if (setting.role == written.from) setting.role = written.to;
    }
  }
  return absl::OkStatus();
}

// The role's objects pass to the built-in owner.
absl::Status Apply(const syntax::DropRole& written, Editor* editor) {
  for (const std::string& name : written.names) {
    if (name.empty() || name == editor->session().user()) {
      return Error(sqlstate::kObjectInUse, "current user cannot be dropped");
    }
    const Role* const role = editor->original().FindRole(name);
    if (role == nullptr || editor->FindObject(role->id) == nullptr) {
      RETURN_IF_ERROR(editor->SkipIf(written.if_exists, Error(sqlstate::kUndefinedObject, "role ",
                                                              Quoted(name), " does not exist")));
      continue;
    }
    editor->Remove(role->id);
    for (DatabaseDefinition* keeper : EditKeepersOfDefaults(name, editor)) {
      std::erase_if(keeper->settings, [&](const StoredSetting& one) { return one.role == name; });
    }
  }
  return absl::OkStatus();
}

absl::Status Apply(const syntax::AlterDefaults& written, Editor* editor) {
  ASSIGN_OR_RETURN(const Object* const keeper, KeeperOfDefaults(*editor, written.database));
  StoredSetting setting;
  if (!written.setting.empty()) {
    ASSIGN_OR_RETURN(setting, editor->context().check_setting(written));
  }
  if (written.role) {
    setting.role = written.role->empty() ? editor->session().user() : *written.role;
    RETURN_IF_ERROR(EditRoleOfDefault(setting.role, written.resets(), editor));
  }
  setting.every_database = written.database.empty();
  const auto is_named = [&setting](const StoredSetting& other) {
    return other.role == setting.role && other.every_database == setting.every_database &&
           (setting.name.empty() || other.name == setting.name);
  };
  if (written.resets()) {
    if (std::ranges::any_of(keeper->As<DatabaseDefinition>()->settings, is_named)) {
      std::erase_if(editor->Edit<DatabaseDefinition>(keeper->id)->settings, is_named);
    }
    return absl::OkStatus();
  }
  editor->result().feature_of_level_2 =
      written.role || written.database.empty() ? "ALTER ROLE ... SET" : "ALTER DATABASE ... SET";
  std::vector<StoredSetting>& settings = editor->Edit<DatabaseDefinition>(keeper->id)->settings;
  const auto old = std::ranges::find_if(settings, is_named);
  (old != settings.end() ? *old : settings.emplace_back()) = setting;
  return absl::OkStatus();
}

}  // namespace sql::define
