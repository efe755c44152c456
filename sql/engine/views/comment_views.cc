// The views of comments.
#include "sql/engine/catalog/objects/comments.h"
#include "sql/engine/views/catalog_rows.h"

namespace sql {
namespace {

template <bool kShared>
void FillDescriptions(const SessionFacts& session, ViewRows* rows) {
  for (const auto& [object, text] : ListComments(session.catalog(), session.user())) {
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

SystemViews CommentViews() { return kCommentViews; }

}  // namespace sql
