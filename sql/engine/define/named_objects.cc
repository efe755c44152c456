#include "sql/engine/define/named_objects.h"

#include <algorithm>
#include <set>
#include <string>

#include "absl/strings/str_cat.h"
#include "runtime/base/status_macros.h"
#include "sql/engine/catalog/catalog.h"
#include "sql/engine/catalog/oids.h"
#include "sql/engine/catalog/rights/rights.h"
#include "sql/engine/define/columns.h"
#include "sql/engine/expression/functions/objects/object_lookup.h"
#include "sql/engine/types/error.h"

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

absl::Status CheckRightToMaintain(const syntax::Maintenance& command, const SessionFacts& session,
                                  std::vector<ErrorReport>* warnings) {
  using Kind = syntax::Maintenance::Target::Kind;
  const Catalog& catalog = session.catalog();
  const Rights rights(catalog);
  if (rights.is_superuser()) return absl::OkStatus();
  if (command.tag == "CHECKPOINT" && !rights.HasRightsOf(kCheckpointRole)) {
    return rights.RequireSuperuser("do CHECKPOINT, or have privileges of pg_checkpoint");
  }
  const Object& database = *catalog.Find(catalog.scope().database);
  for (const syntax::Maintenance::Target& target : command.targets) {
    const Object* object =
        target.kind == Kind::kSchema ? catalog.FindSchema(target.name.back()) : &database;
    if (target.kind != Kind::kSchema && target.kind != Kind::kDatabase) {
      ASSIGN_OR_RETURN(const CatalogObject found, RequireRelation(target.name, session));
      object = found.table;
    }
    if (target.kind != Kind::kRelation) {
      RETURN_IF_ERROR(rights.RequireOwner(*object));
    } else if (!rights.Owns(*object) && !rights.Owns(database)) {
      warnings->push_back(
          {sqlstate::kWarning,
           absl::StrCat("skipping \"", object->name, "\" --- only table or database owner can ",
                        command.tag == "VACUUM" ? "vacuum" : "analyze", " it")});
    }
  }
  return absl::OkStatus();
}

}  // namespace sql
