// CREATE, ALTER and DROP ROLE, and the stored defaults of settings for roles and databases.
#include <algorithm>
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "runtime/base/status_macros.h"
#include "sql/engine/catalog/builtins/former_results.h"
#include "sql/engine/catalog/key_space.h"
#include "sql/engine/catalog/layout/placement_uses.h"
#include "sql/engine/catalog/objects/comments.h"
#include "sql/engine/catalog/rights/guarded_settings.h"
#include "sql/engine/define/commands.h"
#include "sql/engine/define/errors.h"
#include "sql/engine/define/features.h"
#include "sql/engine/define/names.h"
#include "sql/engine/define/owners.h"
#include "sql/engine/define/placements/placements.h"
#include "sql/engine/define/rights/roles.h"
#include "sql/engine/expression/functions/objects/object_lookup.h"
#include "sql/engine/plan/definitions/stored_results.h"
#include "sql/engine/types/format.h"

namespace sql::define {
namespace {

absl::Status CheckRoleNameFree(const Editor& editor, const std::string& name) {
  if (name.starts_with("pg_") || name == "public" || name == "none") {
    return Error(sqlstate::kReservedName, "role name ", Quoted(name), " is reserved");
  }
  if (editor.catalog().FindRole(name) == nullptr) return absl::OkStatus();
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
    const ObjectId id = IdOfRole(oid);
    if (editor.FindObject(id) == nullptr && objects.Listed(ObjectSet::List::UsersOf(id)).empty())
      return id;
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
  return resets ? absl::OkStatus() : CreateRoleOfUser(name, editor).status();
}

absl::Status CheckRightToSetDefaults(const Editor& editor, const syntax::AlterDefaults& written,
                                     const Object& keeper) {
  const Rights rights = editor.rights();
  if (rights.is_superuser()) return absl::OkStatus();
  if (!written.role) {
    return written.database.empty() ? rights.RequireSuperuser("alter settings globally")
                                    : rights.RequireOwner(keeper);
  }
  ASSIGN_OR_RETURN(const Role* const role, editor.FindRole(*written.role));
  return role->name == editor.session().user() ? absl::OkStatus()
                                               : RequireRightOverRole(editor, *role, "alter");
}

// A role may change its own defaults, but not its priority.
absl::Status CheckRightToSetPriority(const Editor& editor, const syntax::AlterDefaults& written) {
  if (!written.role || editor.rights().is_superuser()) return absl::OkStatus();
  ASSIGN_OR_RETURN(const Role* const role, editor.FindRole(*written.role));
  return RequireRightOverRole(editor, *role, "alter");
}

// Whether the statement says something that makes a difference only if rights are enforced.
bool IsAboutRights(const syntax::ChangeRole& written) {
  return written.superuser == false || written.creates_databases == false ||
         written.creates_roles == false || written.bypasses_row_security == false ||
         written.inherits == false || written.replicates == true ||
         written.connection_limit.value_or(-1) != -1 ||
         written.valid_until.value_or("infinity") != "infinity" || !written.in_roles.empty() ||
         !written.members.empty() || !written.admins.empty();
}

absl::Status CheckRightToCreate(const Editor& editor, const syntax::ChangeRole& written) {
  const Rights rights = editor.rights();
  if (written.superuser == true) return rights.RequireSuperuser("create superusers");
  if (written.replicates == true) return rights.RequireSuperuser("create replication users");
  if (written.bypasses_row_security == true)
    return rights.RequireSuperuser("create bypassrls users");
  if (rights.Has(&Role::Attributes::creates_roles)) return absl::OkStatus();
  return Error(sqlstate::kInsufficientPrivilege, "permission denied to create role");
}

absl::Status CheckRightToAlter(const Editor& editor, const syntax::ChangeRole& written,
                               const Role& role) {
  const Rights rights = editor.rights();
  if (role.attributes.superuser || written.superuser) {
    return rights.RequireSuperuser("alter superuser roles or change superuser attribute");
  }
  if (role.attributes.replicates || written.replicates) {
    return rights.RequireSuperuser("alter replication roles or change replication attribute");
  }
  if (written.bypasses_row_security) return rights.RequireSuperuser("change bypassrls attribute");
  // Every role may change its own password. GRANT checks a change of members.
  const bool needs_more = written.can_login || written.creates_databases || written.creates_roles ||
                          written.inherits || written.connection_limit || written.valid_until ||
                          (written.password && role.name != editor.session().user());
  return needs_more ? RequireRightOverRole(editor, role, "alter") : absl::OkStatus();
}

// A role of level 1 has every power although nobody gave it one. The first statement that names
// one of them, or demotes the role, leaves it only those that it names.
void DropUnwrittenPowers(const syntax::ChangeRole& written, Editor* editor, Role* role) {
  Role::Attributes& has = role->attributes;
  const bool has_all =
      has.superuser && has.creates_databases && has.creates_roles && has.bypasses_row_security;
  const bool names_one = written.creates_databases || written.creates_roles ||
                         written.bypasses_row_security || written.superuser == false;
  if (!has_all || !names_one || !editor->catalog().enforces_rights()) return;
  std::vector<std::string> lost;
  if (!written.creates_databases) lost.emplace_back("CREATEDB");
  if (!written.creates_roles) lost.emplace_back("CREATEROLE");
  if (!written.bypasses_row_security) lost.emplace_back("BYPASSRLS");
  has.creates_databases = has.creates_roles = has.bypasses_row_security = false;
  if (lost.empty()) return;
  editor->Notice(absl::StrCat("role ", Quoted(role->name), " loses ", absl::StrJoin(lost, ", ")),
                 "A superuser that has all attributes keeps only those that the statement names.");
}

absl::Status SetAttributes(const Editor& editor, const syntax::ChangeRole& written,
                           Role::Attributes* has) {
  has->superuser = written.superuser.value_or(has->superuser);
  has->creates_databases = written.creates_databases.value_or(has->creates_databases);
  has->creates_roles = written.creates_roles.value_or(has->creates_roles);
  has->bypasses_row_security = written.bypasses_row_security.value_or(has->bypasses_row_security);
  has->inherits = written.inherits.value_or(has->inherits);
  has->replicates = written.replicates.value_or(has->replicates);
  has->connection_limit = written.connection_limit.value_or(has->connection_limit);
  if (has->connection_limit < -1) {
    return Error(sqlstate::kInvalidParameter, "invalid connection limit: ", has->connection_limit);
  }
  if (!written.valid_until) return absl::OkStatus();
  ASSIGN_OR_RETURN(const Datum until, FromText(Type{TypeId::kTimestamptz}, *written.valid_until,
                                               editor.session().format()));
  has->valid_until = until.integer();
  return absl::OkStatus();
}

// The built-in owner and the predefined roles are fixed once rights are enforced.
absl::Status RefuseFixedRole(const Editor& editor, const Role& role, const char* verb) {
  const bool fixed = role.name == kBootstrapRole || role.name.starts_with("pg_");
  if (!fixed || !editor.catalog().enforces_rights()) return absl::OkStatus();
  return Error(sqlstate::kDependentObjects, "cannot ", verb, " role ", role.name,
               " because it is required by the database system");
}

absl::Status DropOneRole(const Role& role, Editor* editor) {
  RETURN_IF_ERROR(RequireRightOverRole(*editor, role, "drop"));
  RETURN_IF_ERROR(RefuseFixedRole(*editor, role, "drop"));
  if (editor->original().enforces_rights()) RETURN_IF_ERROR(CheckNothingDependsOn(*editor, role));
  editor->Remove(role.id);
  for (DatabaseDefinition* keeper : EditKeepersOfDefaults(role.name, editor)) {
    std::erase_if(keeper->settings,
                  [&](const StoredSetting& one) { return one.role == role.name; });
  }
  const auto is_it = [&role](const Role::Membership& one) { return one.role == role.id; };
  for (const Role* member : editor->original().roles()) {
    if (std::ranges::any_of(member->memberships, is_it))
      std::erase_if(editor->Edit<Role>(member->id)->memberships, is_it);
  }
  return absl::OkStatus();
}

// A schema change depends on its database, so a concurrent one conflicts with this.
absl::Status SwitchResults(const DatabaseDefinition& database, bool former, Editor* editor) {
  if (ResultsOf(database).former == former) return absl::OkStatus();
  const Catalog& catalog = editor->original();
  const DatabaseResults wanted{.former = former};
  const std::vector<std::string> users = DescribeUsersOfResults(
      catalog, database, catalog.objects().Listed<Table>(ObjectSet::List::TablesOf(database.id)),
      wanted);
  if (!users.empty()) {
    return SqlError({.sqlstate = sqlstate::kNotInPrerequisiteState,
                     .message = absl::StrCat("cannot change ", kFormerResultsSetting,
                                             ", because stored values may depend on it"),
                     .detail = absl::StrCat("They belong to ", absl::StrJoin(users, ", "), "."),
                     .hint = "Drop those first, and create them again afterwards."});
  }
  SetResults(wanted, editor->Edit<DatabaseDefinition>(database.id));
  return absl::OkStatus();
}

}  // namespace

absl::StatusOr<Role*> CreateRoleOfUser(const std::string& name, Editor* editor) {
  ASSIGN_OR_RETURN(Role* const role, CreateRole(name, editor));
  role->can_login = true;
  return role;
}

absl::StatusOr<Role*> EditRole(const std::string& name, Editor* editor) {
  const Role* const role = editor->catalog().FindRole(name);
  if (role == nullptr) {
    ErrorReport missing = ReportOf(editor->FindRole(name).status());
    if (!editor->catalog().enforces_rights()) {
      missing.hint =
          "A trusted client can log in without a role. Create the role with CREATE ROLE.";
    }
    return SqlError(std::move(missing));
  }
  if (!name.starts_with("pg_")) return editor->Edit<Role>(role->id);
  return SqlError({.sqlstate = sqlstate::kReservedName,
                   .message = absl::StrCat("role name ", Quoted(name), " is reserved"),
                   .detail = "Cannot alter reserved roles."});
}

absl::Status RequireRightOverRole(const Editor& editor, const Role& role, const char* verb) {
  const Rights rights = editor.rights();
  if (role.attributes.superuser) return rights.RequireSuperuser(absl::StrCat(verb, " superusers"));
  if (rights.Has(&Role::Attributes::creates_roles)) return absl::OkStatus();
  const bool alters = std::string_view(verb) == "alter";  // PostgreSQL does not name that.
  return Error(sqlstate::kInsufficientPrivilege, "permission denied",
               alters ? "" : absl::StrCat(" to ", verb, " role"));
}

absl::Status Apply(const syntax::ChangeRole& statement, Editor* editor) {
  syntax::ChangeRole written = statement;
  const std::string name = editor->NameOf(written.name);
  // The bootstrap role has REPLICATION from the start. A dump says so, and that must not turn the
  // rights on.
  if (name == kBootstrapRole && written.replicates == true && !editor->catalog().enforces_rights())
    written.replicates.reset();
  if (IsAboutRights(written)) RETURN_IF_ERROR(EnforceRights(editor));
  if (written.sysid) editor->Notice("SYSID can no longer be specified");
  if (written.create) RETURN_IF_ERROR(CheckRightToCreate(*editor, written));
  ASSIGN_OR_RETURN(Role* const role,
                   written.create ? CreateRole(name, editor) : EditRole(name, editor));
  if (!written.create) RETURN_IF_ERROR(CheckRightToAlter(*editor, written, *role));
  if (written.superuser == false) RETURN_IF_ERROR(RefuseFixedRole(*editor, *role, "demote"));
  if (written.can_login.has_value()) role->can_login = *written.can_login;
  if (written.password.has_value()) role->verifier = editor->context().verifier;
  // A record of level 1 has no attributes, and so its role is a superuser for good.
  const bool has_attributes = editor->context().Allows(runtime::feature::kRolesInRecords);
  if (written.create && has_attributes) role->attributes = Role::Attributes::None();
  DropUnwrittenPowers(written, editor, role);
  RETURN_IF_ERROR(SetAttributes(*editor, written, &role->attributes));
  if (!editor->catalog().enforces_rights()) {
    if (!written.create || written.superuser == true) return absl::OkStatus();
    editor->Notice(
        absl::StrCat("role ", Quoted(name),
                     " may do everything, because this cluster does not enforce privileges yet"),
        has_attributes ? "The first GRANT, REVOKE or other privilege statement turns them on."
                       : "It stays a superuser, because the cluster is at level 1.");
    return absl::OkStatus();
  }
  editor->Publish();
  RETURN_IF_ERROR(Apply(syntax::GrantRoles{.roles = written.in_roles, .members = {name}}, editor));
  RETURN_IF_ERROR(
      Apply(syntax::GrantRoles{.roles = {name}, .members = written.admins, .admin_option = true},
            editor));
  return Apply(
      syntax::GrantRoles{
          .grants = !written.drops_members, .roles = {name}, .members = written.members},
      editor);
}

absl::Status Apply(const syntax::RenameRole& written, Editor* editor) {
  const SessionFacts& session = editor->session();
  const bool of_session =
      written.from == SessionUser(session) || written.from == session.login_user();
  if (of_session || written.from == session.user()) {
    return Error(sqlstate::kFeatureNotSupported, of_session ? "session" : "current",
                 " user cannot be renamed");
  }
  ASSIGN_OR_RETURN(Role* const role, EditRole(written.from, editor));
  RETURN_IF_ERROR(RequireRightOverRole(*editor, *role, "rename"));
  RETURN_IF_ERROR(RefuseFixedRole(*editor, *role, "rename"));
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

// Until rights are enforced, the role's objects pass to the built-in owner.
absl::Status Apply(const syntax::DropRole& written, Editor* editor) {
  const SessionFacts& session = editor->session();
  if (!editor->rights().Has(&Role::Attributes::creates_roles)) {
    return Error(sqlstate::kInsufficientPrivilege, "permission denied to drop role");
  }
  for (const syntax::RoleName& given : written.names) {
    const std::string name = editor->NameOf(given);
    if (name == session.user() || name == SessionUser(session) || name == session.login_user()) {
      return Error(sqlstate::kObjectInUse, name == session.user() ? "current" : "session",
                   " user cannot be dropped");
    }
    const Role* const role = editor->original().FindRole(name);
    if (role == nullptr || editor->FindObject(role->id) == nullptr) {
      RETURN_IF_ERROR(editor->SkipIf(written.if_exists, Error(sqlstate::kUndefinedObject, "role ",
                                                              Quoted(name), " does not exist")));
      continue;
    }
    RETURN_IF_ERROR(DropOneRole(*role, editor));
  }
  return absl::OkStatus();
}

absl::Status Apply(const syntax::AlterDefaults& written, Editor* editor) {
  ASSIGN_OR_RETURN(const Object* const keeper, KeeperOfDefaults(*editor, written.database));
  RETURN_IF_ERROR(CheckRightToSetDefaults(*editor, written, *keeper));
  StoredSetting setting;
  if (!written.setting.empty()) {
    ASSIGN_OR_RETURN(setting, editor->context().check_setting(written));
  }
  if (setting.name == kFormerResultsSetting)
    return SwitchResults(*keeper->As<DatabaseDefinition>(), setting.value == "on", editor);
  if (setting.name == kPlacementSetting) RETURN_IF_ERROR(UsePlacement(setting.value, editor));
  const absl::Status may_set_priority = CheckRightToSetPriority(*editor, written);
  if (setting.name == kPrioritySetting) RETURN_IF_ERROR(may_set_priority);
  if (written.role) {
    setting.role = editor->NameOf(*written.role);
    RETURN_IF_ERROR(EditRoleOfDefault(setting.role, written.resets(), editor));
  }
  setting.every_database = written.database.empty();
  // As in PostgreSQL, RESET ALL leaves the settings that the user may not change.
  const auto is_named = [&](const StoredSetting& other) {
    if (other.name == kPrioritySetting && !may_set_priority.ok()) return false;
    if (other.name == kFormerResultsSetting) return false;
    // Only `off` stops the tracking, because that voids the earlier snapshots (TX-ID-LEDGER).
    if (other.name == kTrackingSetting && other.value == "on" && written.resets()) return false;
    return other.role == setting.role && other.every_database == setting.every_database &&
           (setting.name.empty() ? MayChangeSetting(editor->original(), other.name)
                                 : other.name == setting.name);
  };
  if (written.resets()) {
    for (const StoredSetting& old : keeper->As<DatabaseDefinition>()->settings) {
      if (is_named(old) && old.name == kPlacementSetting)
        RETURN_IF_ERROR(RequireRightToPlace(*editor));
    }
    if (std::ranges::any_of(keeper->As<DatabaseDefinition>()->settings, is_named)) {
      std::erase_if(editor->Edit<DatabaseDefinition>(keeper->id)->settings, is_named);
    }
    return absl::OkStatus();
  }
  editor->result().need.Add(
      runtime::feature::kStoredSettings.level,
      written.role || written.database.empty() ? "ALTER ROLE ... SET" : "ALTER DATABASE ... SET");
  if (setting.name == kTrackingSetting) editor->result().need.Add(runtime::Level::k3, setting.name);
  std::vector<StoredSetting>& settings = editor->Edit<DatabaseDefinition>(keeper->id)->settings;
  const auto old = std::ranges::find_if(settings, is_named);
  if (setting.name == kTrackingSetting && setting.value == "auto" && old != settings.end() &&
      old->value == "on")
    return absl::OkStatus();
  (old != settings.end() ? *old : settings.emplace_back()) = setting;
  return absl::OkStatus();
}

}  // namespace sql::define
