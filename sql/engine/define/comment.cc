// COMMENT ON: finds the object, and edits the head that holds its comments.
#include <algorithm>
#include <memory>
#include <string>

#include "runtime/base/status_macros.h"
#include "sql/engine/catalog/objects/comments.h"
#include "sql/engine/define/columns.h"
#include "sql/engine/define/commands.h"
#include "sql/engine/define/errors.h"
#include "sql/engine/define/names.h"
#include "sql/engine/define/owners.h"
#include "sql/engine/define/rights/roles.h"
#include "sql/engine/define/tables/triggers.h"
#include "sql/engine/expression/functions/objects/object_lookup.h"

namespace sql::define {
namespace {

absl::StatusOr<CommentPlace> FindCommentedInSchema(const syntax::Comment& comment,
                                                   const Editor& editor) {
  using On = syntax::Comment::On;
  const syntax::ObjectKind kind = comment.kind;
  ASSIGN_OR_RETURN(const CatalogObject found, Resolve(editor, kind, comment.relation));
  const Table& table = *found.table;
  RETURN_IF_ERROR(RequireOwner(editor, found));
  if (comment.on == On::kColumn && found.index == nullptr) {
    ASSIGN_OR_RETURN(const size_t column, RequireColumn(table, comment.name));
    return PlaceOfComment(table, table.database, CommentKey(table.columns[column].id));
  }
  if (comment.on == On::kPolicy) {
    if (std::ranges::count(table.row_security.policies, comment.name, &Policy::name) > 0) {
      return CommentPlace{table.id, CommentKey(CommentOn::kPolicy, comment.name)};
    }
    return Error(sqlstate::kUndefinedObject, "policy ", Quoted(comment.name), " for table ",
                 Quoted(table.name), " does not exist");
  }
  if (comment.on == On::kTrigger) {
    RETURN_IF_ERROR(RequireTrigger(table, comment.name));
    return CommentPlace{table.id, CommentKey(CommentOn::kTrigger, comment.name)};
  }
  RETURN_IF_ERROR(CheckKind(found, kind));
  if (found.index != nullptr) {
    return CommentPlace{table.id, CommentKey(CommentOn::kIndex, found.index->name)};
  }
  if (comment.on == On::kObject) {
    return PlaceOfComment(table, table.database);
  }
  if (!HasConstraint(table, comment.name)) {
    return Error(sqlstate::kUndefinedObject, "constraint ", Quoted(comment.name), " for table ",
                 Quoted(table.name), " does not exist");
  }
  return CommentPlace{table.id, CommentKey(CommentOn::kConstraint, comment.name)};
}

absl::StatusOr<CommentPlace> FindCommented(const syntax::Comment& comment, const Editor& editor) {
  const Catalog& catalog = editor.original();
  if (comment.on == syntax::Comment::On::kRole) {
    RETURN_IF_ERROR(RequireRole(comment.name, editor.session()));
    if (const Role* const role = catalog.FindRole(comment.name)) {
      RETURN_IF_ERROR(RequireRightOverRole(editor, *role, "comment on"));
    }
    return PlaceOfRoleComment(catalog, comment.name);
  }
  const syntax::ObjectKind kind = comment.kind;
  if (IsInSchema(kind)) return FindCommentedInSchema(comment, editor);
  const ObjectId database = catalog.scope().database;
  // The session may know its database under an alias.
  if (kind == syntax::ObjectKind::kDatabase && comment.name == editor.session().database()) {
    RETURN_IF_ERROR(editor.rights().RequireOwner(*catalog.Find(database)));
    return CommentPlace{database, CommentKey()};
  }
  ASSIGN_OR_RETURN(
      const Object* const object,
      ResolvePlain(editor, kind,
                   comment.relation.empty() ? syntax::Name{comment.name} : comment.relation));
  RETURN_IF_ERROR(editor.rights().RequireOwner(*object));
  return PlaceOfComment(*object, database);
}

}  // namespace

absl::Status Apply(const syntax::Comment& written, Editor* editor) {
  ASSIGN_OR_RETURN(const CommentPlace place, FindCommented(written, *editor));
  const std::shared_ptr<Object> holder = CopyObject(*editor->FindObject(place.holder));
  Comments& comments = holder->comments;
  comments.erase(place.key);
  if (!written.text.empty()) comments[place.key] = written.text;
  editor->result().annotations[holder->id] = holder;
  return absl::OkStatus();
}

}  // namespace sql::define
