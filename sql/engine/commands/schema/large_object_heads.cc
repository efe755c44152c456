#include "sql/engine/commands/schema/large_object_heads.h"

#include <algorithm>
#include <cstdint>
#include <set>
#include <string>
#include <variant>
#include <vector>

#include "runtime/base/status_macros.h"
#include "sql/engine/catalog/rights/privileges.h"
#include "sql/engine/expression/functions/objects/object_lookup.h"
#include "sql/engine/frame/transaction/large_object.h"
#include "sql/engine/frame/transaction/sql_transaction.h"
#include "sql/engine/syntax/trees/schema_statement.h"

namespace sql {

using runtime::Task;

namespace {

// What a statement names that leads to large objects.
struct LargeObjectSelection {
  std::vector<uint32_t> oids = {};
  std::vector<syntax::RoleName> roles = {};  // Their objects, and those that they have rights on.
  bool in_all_databases = false;
};

LargeObjectSelection LargeObjectsNamedBy(const syntax::Statement& statement) {
  if (const auto* const alter = syntax::CommandAs<syntax::AlterLargeObject>(statement))
    return {.oids = {alter->oid}};
  if (const auto* const drop = syntax::CommandAs<syntax::DropRole>(statement))
    return {.roles = drop->names, .in_all_databases = true};
  const auto* const of_rights = syntax::CommandAs<syntax::PrivilegeStatement>(statement);
  if (of_rights == nullptr) return {};
  if (const auto* const grant = std::get_if<syntax::GrantPrivileges>(&of_rights->node))
    return {.oids = grant->large_objects};
  const auto* const owned = std::get_if<syntax::ChangeOwned>(&of_rights->node);
  return {.roles = owned != nullptr ? owned->roles : std::vector<syntax::RoleName>()};
}

Task<absl::Status> AddHeadsOfRoles(Frame* frame, const LargeObjectSelection* named,
                                   CatalogChanges* heads) {
  CO_RETURN_IF_ERROR(co_await frame->UseCatalogOfTransaction());
  const std::shared_ptr<const Catalog> catalog = frame->visible_catalog();
  // Until rights are enforced, nothing keeps a role from being dropped.
  if (named->in_all_databases && !catalog->enforces_rights()) co_return absl::OkStatus();
  std::set<ObjectId> roles;
  for (std::string name : named->roles) {
    if (name == syntax::kSessionUser) name = SessionUser(*frame);
    if (const Role* const role = catalog->FindRole(name.empty() ? frame->user() : name))
      roles.insert(role->id);
  }
  const auto is_named = [&roles](ObjectId role) { return roles.contains(role); };
  const auto add = [&](const Object& head) {
    if (is_named(head.owner.id) || std::ranges::any_of(RolesNamedBy(head), is_named))
      (*heads)[head.id] = CopyObject(head);
  };
  for (const DatabaseDefinition* database : catalog->databases()) {
    if (!named->in_all_databases && database->id != catalog->scope().database) continue;
    CO_RETURN_IF_ERROR(co_await LargeObject::List(frame->transaction(), database->id, add));
  }
  co_return absl::OkStatus();
}

}  // namespace

Task<absl::StatusOr<CatalogChanges>> ReadLargeObjectHeads(Frame* frame) {
  const LargeObjectSelection named = LargeObjectsNamedBy(*frame->statement().statement);
  CatalogChanges heads;
  if (!named.roles.empty()) CO_RETURN_IF_ERROR(co_await AddHeadsOfRoles(frame, &named, &heads));
  if (!named.oids.empty()) CO_RETURN_IF_ERROR(co_await frame->UseCatalogOfTransaction());
  for (const uint32_t oid : named.oids) {
    const LargeObject object(frame->transaction(), frame->session().scope.database(), oid);
    CO_ASSIGN_OR_RETURN(const Object head, co_await object.Head(RowLock::kExclusive));
    heads[head.id] = CopyObject(head);
  }
  co_return heads;
}

Task<absl::Status> WriteLargeObjectHeads(Frame* frame, const CatalogChanges* heads) {
  for (const auto& change : *heads) {
    const Object* const head = change.second.get();
    const LargeObject object(frame->transaction(), frame->session().scope.database(),
                             static_cast<uint32_t>(change.first.value()));
    CO_RETURN_IF_ERROR(co_await (head != nullptr ? object.SetHead(head) : object.Unlink()));
  }
  co_return absl::OkStatus();
}

}  // namespace sql
