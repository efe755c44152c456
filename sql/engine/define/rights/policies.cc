// CREATE, ALTER and DROP POLICY, and ALTER TABLE ... ROW LEVEL SECURITY.
#include <algorithm>
#include <string>
#include <vector>

#include "runtime/base/status_macros.h"
#include "sql/engine/catalog/objects/comments.h"
#include "sql/engine/define/commands.h"
#include "sql/engine/define/definitions.h"
#include "sql/engine/define/errors.h"
#include "sql/engine/define/names.h"
#include "sql/engine/define/rights/roles.h"

namespace sql::define {
namespace {

using syntax::ChangePolicy;

absl::Status PolicyError(const char* state, const std::string& name, const Table& table,
                         const char* what) {
  return Error(state, "policy ", Quoted(name), " for table ", Quoted(table.name), what);
}

absl::Status CheckPolicyNameFree(const Table& table, const std::string& name) {
  if (std::ranges::count(table.row_security.policies, name, &Policy::name) == 0)
    return absl::OkStatus();
  return PolicyError(sqlstate::kDuplicateObject, name, table, " already exists");
}

absl::Status CheckClauses(const ChangePolicy& written, PrivilegeSet command) {
  if (command == privilege::kInsert && !written.using_text.empty()) {
    return Error(sqlstate::kSyntaxError, "only WITH CHECK expression allowed for INSERT");
  }
  if ((command & (privilege::kSelect | privilege::kDelete)) && !written.check_text.empty()) {
    return Error(sqlstate::kSyntaxError, written.kind == ChangePolicy::Kind::kCreate
                                             ? "WITH CHECK cannot be applied to SELECT or DELETE"
                                             : "only USING expression allowed for SELECT, DELETE");
  }
  return absl::OkStatus();
}

// Applies the clauses that CREATE POLICY and ALTER POLICY share.
absl::Status SetClauses(const ChangePolicy& written, const Table& table, Policy* policy,
                        Editor* editor) {
  RETURN_IF_ERROR(CheckClauses(written, policy->command));
  if (!written.roles.empty()) {
    ASSIGN_OR_RETURN(policy->roles, editor->FindRoles(written.roles, /*or_public=*/true));
  }
  if (policy->roles.size() > 1 && std::ranges::count(policy->roles, ObjectId()) > 0) {
    policy->roles = {ObjectId()};
    editor->result().notices.push_back({.sqlstate = sqlstate::kWarning,
                                        .message = "ignoring specified roles other than PUBLIC",
                                        .hint = "All roles are members of the PUBLIC role."});
  }
  for (const auto& [text, definition] : {std::pair(&written.using_text, &policy->visible),
                                         std::pair(&written.check_text, &policy->check)}) {
    if (text->empty()) continue;
    absl::StatusOr<Definition> resolved = ResolvePolicy(SourceOf(*editor), *text, table);
    if (!resolved.ok()) return Relocated(resolved.status(), -1);
    *definition = *std::move(resolved);
  }
  return absl::OkStatus();
}

}  // namespace

absl::Status Apply(const ChangePolicy& written, Editor* editor) {
  using Kind = ChangePolicy::Kind;
  const absl::StatusOr<const Table*> found =
      Require(*editor, syntax::ObjectKind::kTable, written.table);
  if (!found.ok()) return editor->SkipIf(written.if_exists, found.status());
  const Table& table = **found;
  std::vector<Policy> policies = table.row_security.policies;
  const auto policy = std::ranges::find(policies, written.name, &Policy::name);
  if (policy == policies.end() && written.kind == Kind::kDrop && written.if_exists) {
    editor->Skip(absl::StrCat("policy ", Quoted(written.name), " for relation ", Quoted(table.name),
                              " does not exist"));
    return absl::OkStatus();
  }
  RETURN_IF_ERROR(editor->rights().RequireOwner(table));
  if (written.kind == Kind::kCreate) {
    RETURN_IF_ERROR(CheckPolicyNameFree(table, written.name));
    policies.push_back({written.name, FindPrivilege(written.command), written.permissive});
    RETURN_IF_ERROR(SetClauses(written, table, &policies.back(), editor));
  } else if (policy == policies.end()) {
    return PolicyError(sqlstate::kUndefinedObject, written.name, table, " does not exist");
  } else if (written.kind == Kind::kAlter) {
    RETURN_IF_ERROR(SetClauses(written, table, &*policy, editor));
  } else if (written.kind == Kind::kRename) {
    RETURN_IF_ERROR(CheckPolicyNameFree(table, written.new_name));
    policy->name = written.new_name;
    MoveComment(CommentOn::kPolicy, written.name, written.new_name, editor->Edit(table.id));
  } else {
    policies.erase(policy);
  }
  std::ranges::sort(policies, {}, &Policy::name);
  editor->Edit(table.id)->row_security.policies = std::move(policies);
  return absl::OkStatus();
}

absl::Status Apply(const AlterTable::SetRowSecurity& action, Table* table, Editor* editor) {
  (action.force ? table->row_security.forced : table->row_security.enabled) = action.on;
  return action.on ? EnforceRights(editor) : absl::OkStatus();
}

}  // namespace sql::define
