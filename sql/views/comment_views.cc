#include "sql/views/comment_views.h"

#include <memory>

#include "runtime/status_macros.h"
#include "sql/catalog/comments.h"
#include "sql/catalog/oids.h"
#include "sql/exec/row_access.h"
#include "sql/roles/roles.h"
#include "sql/views/catalog_rows.h"
#include "txn/gateway/gateway.h"
#include "txn/gateway/write_buffer.h"

namespace sql {

using runtime::Task;

namespace {

void AddComments(const CommentRows& rows, const txn::WriteBuffer* uncommitted,
                 const SessionFacts& session, RolesAndComments* result) {
  const auto add = [&](const storage::Key& key, const ObjectAddress& object) {
    if (const auto* const written = uncommitted != nullptr ? uncommitted->Find(key) : nullptr) {
      if (*written) result->comments[object] = **written;
      return;
    }
    const auto row = rows.find(key);
    if (row != rows.end()) result->comments[object] = row->second;
  };
  const auto add_all = [&add](const Object& entry) {
    for (auto [key, object] : CommentableObjects(entry)) {
      if (object.oid == OidOf(entry) && object.column == 0) object.kind = ListingOf(entry);
      add(key, object);
    }
  };
  const Catalog& catalog = session.catalog();
  for (const auto& view : catalog.system_views()) add_all(*view);
  for (const auto* object : catalog.database_objects()) add_all(*object);
  for (const Object* const extension : catalog.extensions()) add_all(*extension);
  for (const Object* const schema : catalog.schemas()) add_all(*schema);
  for (const Object* const database : catalog.databases()) {
    add(CommentKey(*database, database->id), {ObjectClass::kDatabase, OidOf(*database)});
  }
  for (const SchemaOid& schema : Schemas()) {
    add(CommentKey(*catalog.Find(ObjectId(schema.oid)), catalog.scope().database),
        {ObjectClass::kSchema, schema.oid});
  }
  for (const auto& [name, oid] : result->role_oids) {
    add(CommentKey(TableId(0), CommentOn::kRole, name), {ObjectClass::kRole, oid});
  }
}

template <bool kShared>
void FillDescriptions(const SessionFacts& session, ViewRows* rows) {
  if (session.roles_and_comments() == nullptr) return;
  for (const auto& [object, text] : session.roles_and_comments()->comments) {
    if (IsShared(object.kind) != kShared) continue;
    rows->Add({{"objoid", Number(object.oid)},
               {"classoid", Number(static_cast<int64_t>(object.kind))},
               {"description", Text(text)}});
    if (!kShared) rows->Amend({{"objsubid", Number(object.column)}});
  }
}

// clang-format off
constexpr SystemView kCommentViews[] = {
    {2609, "pg_catalog", "pg_description",
     "objoid oid, classoid oid, objsubid int4, description text",
     FillDescriptions<false>, kReadsRoles},
    {2396, "pg_catalog", "pg_shdescription",
     "objoid oid, classoid oid, description text",
     FillDescriptions<true>, kReadsRoles},
};
// clang-format on

}  // namespace

Task<absl::StatusOr<RolesAndComments>> ReadRolesAndComments(txn::Gateway* gateway,
                                                            const SessionFacts* session,
                                                            const txn::WriteBuffer* uncommitted) {
  const std::unique_ptr<txn::ReadOnly> reads = gateway->BeginReadOnly(txn::ReadBound::Strong());
  SnapshotRows snapshot(reads.get());
  CO_ASSIGN_OR_RETURN(const std::vector<Role> roles,
                      co_await ReadRoles(&snapshot, RowLock::kShared));
  CO_ASSIGN_OR_RETURN(const CommentRows rows, co_await ReadComments(reads.get()));
  RolesAndComments result;
  result.roles = std::make_shared<const std::vector<Role>>(roles);
  for (const Role& role : roles) result.role_oids[role.name] = role.oid;
  result.role_oids[session->user()] = kOwnerOid;
  if (!rows.empty() || uncommitted != nullptr) AddComments(rows, uncommitted, *session, &result);
  co_return result;
}

SystemViews CommentViews() { return kCommentViews; }

}  // namespace sql
