#include "sql/schema/named_objects.h"

#include <algorithm>
#include <set>
#include <string>

#include "absl/strings/str_cat.h"
#include "runtime/status_macros.h"
#include "sql/catalog/catalog.h"
#include "sql/catalog/comments.h"
#include "sql/catalog/oids.h"
#include "sql/expression/object_lookup.h"
#include "sql/schema/definitions.h"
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

bool HasConstraint(const Table& table, const std::string& name) {
  const Index* const index = table.FindIndex(name);
  return (index != nullptr && index->constraint) ||
         std::any_of(table.checks.begin(), table.checks.end(),
                     [&name](const Check& check) { return check.name == name; });
}

absl::Status MissingFromTable(absl::string_view kind, absl::string_view name, const Table& table) {
  return SqlError(sqlstate::kUndefinedObject, absl::StrCat(kind, " \"", name, "\" for table \"",
                                                           table.name, "\" does not exist"));
}

absl::Status CheckAnalyzedColumns(const syntax::Maintenance::Target& target, const Table& table) {
  std::set<size_t> seen;
  for (const std::string& name : target.columns) {
    ASSIGN_OR_RETURN(const size_t column, RequireColumn(table, name, -1));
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
  switch (comment.kind) {
    case Kind::kSchema:
      RETURN_IF_ERROR(RequireSchema(comment.name));
      return CommentKey(TableId(0), CommentOn::kSchema, comment.name);
    case Kind::kDatabase:
      RETURN_IF_ERROR(RequireDatabase(comment.name, session));
      return CommentKey(TableId(0), CommentOn::kDatabase);
    case Kind::kRole:
      return CommentKey(TableId(0), CommentOn::kRole, comment.name);
    default:
      break;
  }
  const bool index = comment.kind == Kind::kIndex;
  ASSIGN_OR_RETURN(const Table* const table, RequireOfKind(comment.relation, index, session));
  if (index) return CommentKey(table->id, CommentOn::kIndex, comment.relation.back());
  if (comment.kind == Kind::kTable) return CommentKey(table->id, CommentOn::kTable);
  if (comment.kind == Kind::kColumn) {
    ASSIGN_OR_RETURN(const size_t column, RequireColumn(*table, comment.name, -1));
    return CommentKey(table->id, table->columns[column].id);
  }
  if (!HasConstraint(*table, comment.name)) {
    return MissingFromTable("constraint", comment.name, *table);
  }
  return CommentKey(table->id, CommentOn::kConstraint, comment.name);
}

absl::Status CheckMaintenanceTarget(const syntax::Maintenance::Target& target,
                                    const SessionFacts& session) {
  using Kind = syntax::Maintenance::Target::Kind;
  if (target.kind == Kind::kSchema) return RequireSchema(target.name.back());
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

absl::Status CheckSetConstraints(const syntax::SetConstraints& set, const SessionFacts& session) {
  const auto& tables = session.catalog().tables();
  for (const syntax::Name& name : set.names) {
    const std::string schema = name.size() > 1 ? name[name.size() - 2] : "public";
    RETURN_IF_ERROR(RequireSchema(schema));
    const auto has = [&](const auto& table) {
      return table->schema == schema && HasConstraint(*table, name.back());
    };
    if (std::none_of(tables.begin(), tables.end(), has)) {
      return SqlError(sqlstate::kUndefinedObject,
                      absl::StrCat("constraint \"", name.back(), "\" does not exist"));
    }
    if (set.deferred) {
      return SqlError(sqlstate::kWrongObjectType,
                      absl::StrCat("constraint \"", name.back(), "\" is not deferrable"));
    }
  }
  return absl::OkStatus();
}

}  // namespace sql
