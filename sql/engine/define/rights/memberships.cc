// GRANT and REVOKE of roles, and the roles that come with the first privilege statement.
#include <algorithm>
#include <set>
#include <string>
#include <utility>
#include <variant>

#include "runtime/base/status_macros.h"
#include "sql/engine/define/commands.h"
#include "sql/engine/define/errors.h"
#include "sql/engine/define/extension_members.h"
#include "sql/engine/define/features.h"
#include "sql/engine/define/rights/roles.h"
#include "sql/engine/expression/functions/objects/object_lookup.h"

namespace sql::define {
namespace {

constexpr std::pair<ObjectId, const char*> kPredefinedRoles[] = {
    {kDatabaseOwnerRole, "pg_database_owner"},      {kReadAllDataRole, "pg_read_all_data"},
    {kWriteAllDataRole, "pg_write_all_data"},       {kMonitorRole, "pg_monitor"},
    {kReadAllSettingsRole, "pg_read_all_settings"}, {kReadAllStatsRole, "pg_read_all_stats"},
    {kSignalBackendRole, "pg_signal_backend"},      {kCheckpointRole, "pg_checkpoint"},
};

absl::Status RequireAdminOption(const Editor& editor, const Role& role) {
  const Rights rights = editor.rights();
  if (role.attributes.superuser) return rights.RequireSuperuser("alter superusers");
  if (rights.Has(&Role::Attributes::creates_roles) || rights.IsAdminOf(role.id))
    return absl::OkStatus();
  return Error(sqlstate::kInsufficientPrivilege, "must have admin option on role ",
               Quoted(role.name));
}

absl::Status AddMember(const Role& role, const Role::Membership& membership, ObjectId id,
                       Editor* editor) {
  Role* const member = editor->Edit<Role>(id);
  if (role.id == kDatabaseOwnerRole || id == kDatabaseOwnerRole) {
    return Error(sqlstate::kInvalidGrantOperation, "role \"pg_database_owner\" cannot ",
                 id == kDatabaseOwnerRole ? "be a member of any role" : "have explicit members");
  }
  if (Rights(editor->catalog(), role.id).Reaches(id, /*as_admin=*/false)) {
    return Error(sqlstate::kInvalidGrantOperation, "role ", Quoted(role.name),
                 " is a member of role ", Quoted(member->name));
  }
  const auto old = std::ranges::find(member->memberships, role.id, &Role::Membership::role);
  if (old == member->memberships.end()) {
    member->memberships.push_back(membership);
  } else if (membership.admin && !old->admin) {
    *old = membership;
  } else {
    editor->Notice(absl::StrCat("role ", Quoted(member->name), " is already a member of role ",
                                Quoted(role.name)));
  }
  return absl::OkStatus();
}

void RemoveMember(const Role& role, bool only_option, ObjectId id, Editor* editor) {
  Role* const member = editor->Edit<Role>(id);
  const auto old = std::ranges::find(member->memberships, role.id, &Role::Membership::role);
  if (old == member->memberships.end()) {
    editor->result().notices.push_back(
        {sqlstate::kWarning, absl::StrCat("role ", Quoted(member->name),
                                          " is not a member of role ", Quoted(role.name))});
  } else if (only_option) {
    old->admin = false;
  } else {
    member->memberships.erase(old);
  }
}

// Returns the role of a user, which becomes a superuser.
absl::StatusOr<ObjectId> MakeSuperuser(const std::string& name, Editor* editor) {
  const Role* const stored = editor->original().FindRole(name);
  ASSIGN_OR_RETURN(Role* const role, stored != nullptr ? editor->Edit<Role>(stored->id)
                                                       : CreateRoleOfUser(name, editor));
  role->attributes.superuser = true;
  role->can_login = true;
  return role->id;
}

// Whether a role would lose access if rights were turned on.
bool HasRoleThatNeedsGrants(const Editor& editor) {
  return std::ranges::any_of(editor.original().roles(), [&editor](const Role* role) {
    return !role->attributes.superuser && role->name != kBootstrapRole &&
           role->name != editor.session().login_user();
  });
}

}  // namespace

absl::Status EnforceRights(Editor* editor) {
  if (editor->FindObject(kDatabaseOwnerRole) != nullptr) return absl::OkStatus();
  // The change is for good, so a script must not make it if that locks a role out.
  const Object* const extension = ExtensionInScript(*editor);
  if (extension != nullptr && HasRoleThatNeedsGrants(*editor)) {
    return SqlError(
        {.sqlstate = sqlstate::kNotInPrerequisiteState,
         .message = absl::StrCat("extension ", Quoted(extension->name),
                                 " sets privileges, but this cluster does not enforce them yet"),
         .hint = "Grant your roles what they need, and try again. The first GRANT turns "
                 "privileges on for the whole cluster."});
  }
  editor->result().need.Add(runtime::feature::kRights);
  const Catalog& catalog = editor->original();
  // Nobody may lock themselves out, nor the trusted users who own something and have no role.
  const std::string bootstrap(kBootstrapRole);
  std::set<std::string> users = {editor->session().login_user()};
  for (const Object* object : catalog.objects().Listed()) {
    const std::string& owner = object->owner.name;
    if (!owner.empty() && catalog.FindRole(owner) == nullptr) users.insert(owner);
  }
  ASSIGN_OR_RETURN(const ObjectId owner, MakeSuperuser(bootstrap, editor));
  editor->Edit<Role>(owner)->attributes.replicates = true;
  for (const std::string& user : users) {
    const bool reserved = user.starts_with("pg_") || user == "public" || user == "none";
    if (user != bootstrap && !reserved) RETURN_IF_ERROR(MakeSuperuser(user, editor).status());
  }
  for (const auto& [id, name] : kPredefinedRoles) {
    Object head{.id = id, .schema = "", .name = name, .kind = Object::Kind::kRole};
    if (id == kDatabaseOwnerRole) head.owner.id = owner;  // See BuiltInOwner().
    editor->Add(std::move(head))->As<Role>()->attributes = Role::Attributes::None();
  }
  editor->Edit<Role>(kMonitorRole)->memberships = {{kReadAllSettingsRole, owner},
                                                   {kReadAllStatsRole, owner}};
  editor->Publish();
  editor->Notice("this cluster enforces privileges from now on",
                 absl::StrCat("Roles have only what was granted to them. Role ",
                              Quoted(editor->session().login_user()), " is a superuser."));
  // A script shows only its warnings.
  if (extension != nullptr) editor->result().notices.back().sqlstate = sqlstate::kWarning;
  return absl::OkStatus();
}

absl::Status Apply(const syntax::PrivilegeStatement& written, Editor* editor) {
  RETURN_IF_ERROR(EnforceRights(editor));
  return std::visit([editor](const auto& node) { return Apply(node, editor); }, written.node);
}

absl::Status Apply(const syntax::GrantRoles& written, Editor* editor) {
  if (written.roles.empty() || written.members.empty()) return absl::OkStatus();
  ASSIGN_OR_RETURN(const Role* const grantor, editor->FindRole(written.grantor.value_or("")));
  ASSIGN_OR_RETURN(const std::vector<ObjectId> members, editor->FindRoles(written.members));
  for (const syntax::RoleName& name : written.roles) {
    ASSIGN_OR_RETURN(const Role* const role, editor->FindRole(name));
    RETURN_IF_ERROR(RequireAdminOption(*editor, *role));
    if (written.grants && grantor->name != editor->session().user()) {
      RETURN_IF_ERROR(editor->rights().RequireSuperuser("set grantor"));
    }
    for (const ObjectId member : members) {
      if (written.grants) {
        RETURN_IF_ERROR(
            AddMember(*role, {role->id, grantor->id, written.admin_option}, member, editor));
      } else {
        RemoveMember(*role, written.admin_option, member, editor);
      }
    }
    editor->Publish();  // The search for circles must see these members.
  }
  return absl::OkStatus();
}

}  // namespace sql::define
