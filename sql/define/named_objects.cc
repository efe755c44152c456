#include "sql/define/named_objects.h"

#include <algorithm>
#include <set>
#include <string>

#include "absl/strings/str_cat.h"
#include "runtime/status_macros.h"
#include "sql/catalog/catalog.h"
#include "sql/catalog/comments.h"
#include "sql/catalog/oids.h"
#include "sql/define/columns.h"
#include "sql/define/names.h"
#include "sql/expression/functions/object_lookup.h"
#include "sql/types/error.h"

namespace sql {
namespace {

// Returns the named table or, if `index` is set, the table that owns the named index.
absl::StatusOr<const Table*> RequireOfKind(const syntax::Name& name, bool index,
                                           const SessionFacts& session) {
  ASSIGN_OR_RETURN(const CatalogObject found, RequireRelation(name, session));
  if ((found.index != nullptr) == index) return found.table;
  return SqlError(sqlstate::kWrongObjectType,
                  absl::StrCat("\"", name.back(), "\" is not ", index ? "an index" : "a table"));
}

syntax::ObjectKind CommentedKind(syntax::Comment::Kind kind) {
  using Kind = syntax::Comment::Kind;
  switch (kind) {
    case Kind::kDomainConstraint:
    case Kind::kDomain:
      return syntax::ObjectKind::kDomain;
    case Kind::kIndex:
      return syntax::ObjectKind::kIndex;
    case Kind::kView:
      return syntax::ObjectKind::kView;
    case Kind::kMaterializedView:
      return syntax::ObjectKind::kMaterializedView;
    case Kind::kSequence:
      return syntax::ObjectKind::kSequence;
    case Kind::kType:
      return syntax::ObjectKind::kType;
    case Kind::kSchema:
      return syntax::ObjectKind::kSchema;
    case Kind::kExtension:
      return syntax::ObjectKind::kExtension;
    case Kind::kDatabase:
      return syntax::ObjectKind::kDatabase;
    default:
      return syntax::ObjectKind::kTable;
  }
}

absl::Status MissingFromTable(absl::string_view kind, absl::string_view name, const Table& table) {
  return SqlError(sqlstate::kUndefinedObject, absl::StrCat(kind, " \"", name, "\" for table \"",
                                                           table.name, "\" does not exist"));
}

absl::Status CheckAnalyzedColumns(const syntax::Maintenance::Target& target, const Table& table) {
  std::set<size_t> seen;
  for (const std::string& name : target.columns) {
    ASSIGN_OR_RETURN(const size_t column, define::RequireColumn(table, name));
    if (seen.insert(column).second) continue;
    return SqlError(sqlstate::kDuplicateColumn,
                    absl::StrCat("column \"", name, "\" of relation \"", table.name,
                                 "\" appears more than once"));
  }
  return absl::OkStatus();
}

}  // namespace

absl::StatusOr<storage::Key> FindCommentKey(const syntax::Comment& comment,
                                            const SessionFacts& session) {
  using Kind = syntax::Comment::Kind;
  if (comment.kind == Kind::kRole) return CommentKey(TableId(0), CommentOn::kRole, comment.name);
  const Catalog& catalog = session.catalog();
  const TableId database = catalog.scope().database;
  // The session may know its database under an alias.
  if (comment.kind == Kind::kDatabase && comment.name == session.database() &&
      database == kInitialDatabase) {
    return CommentKey(*catalog.Find(database), database);
  }
  const EditContext context{&catalog, &session};
  const syntax::ObjectKind kind = CommentedKind(comment.kind);
  const define::Editor editor(&context);
  const syntax::Name name =
      comment.relation.empty() ? syntax::Name{comment.name} : comment.relation;
  if (!define::IsInSchema(kind)) {
    ASSIGN_OR_RETURN(const Object* const named,
                     define::ResolveUnqualified(editor, kind, name.back()));
    return CommentKey(*named, database);
  }
  ASSIGN_OR_RETURN(const CatalogObject found, define::Resolve(editor, kind, name));
  const Table& object = *found.table;
  if (comment.kind == Kind::kColumn && found.index == nullptr) {
    ASSIGN_OR_RETURN(const size_t column, define::RequireColumn(object, comment.name));
    return CommentKey(object.id, object.columns[column].id);
  }
  RETURN_IF_ERROR(define::CheckKind(found, kind));
  if (found.index != nullptr) return CommentKey(object.id, CommentOn::kIndex, found.index->name);
  if (comment.kind != Kind::kConstraint && comment.kind != Kind::kDomainConstraint) {
    return CommentKey(object, database);
  }
  if (!define::HasConstraint(object, comment.name)) {
    return MissingFromTable("constraint", comment.name, object);
  }
  return CommentKey(object.id, CommentOn::kConstraint, comment.name);
}

absl::Status CheckMaintenanceTarget(const syntax::Maintenance::Target& target,
                                    const SessionFacts& session) {
  using Kind = syntax::Maintenance::Target::Kind;
  if (target.kind == Kind::kSchema) return RequireSchema(target.name.back(), session.catalog());
  if (target.kind == Kind::kDatabase) {
    if (target.name.back() == session.database()) return absl::OkStatus();
    return SqlError(sqlstate::kFeatureNotSupported, "can only reindex the currently open database");
  }
  if (target.kind == Kind::kRelation) {
    ASSIGN_OR_RETURN(const CatalogObject found, RequireRelation(target.name, session));
    return CheckAnalyzedColumns(target, *found.table);
  }
  ASSIGN_OR_RETURN(const Table* const table,
                   RequireOfKind(target.name, target.kind == Kind::kIndex, session));
  if (target.index.empty() || table->FindIndex(target.index) != nullptr) return absl::OkStatus();
  return MissingFromTable("index", target.index, *table);
}

}  // namespace sql
