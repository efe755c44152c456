// The views of information_schema that say which object uses which. As the standard demands, a row
// is shown only to the owner of the used object.
#include <functional>
#include <map>
#include <set>
#include <string>

#include "absl/strings/str_cat.h"
#include "sql/engine/catalog/builtins/extensions.h"
#include "sql/engine/catalog/objects/routine.h"
#include "sql/engine/catalog/rights/rights.h"
#include "sql/engine/types/type_definition.h"
#include "sql/engine/views/catalog_rows.h"

namespace sql::standard_usage {
namespace {

using Columns = std::set<ColumnId>;
using Visit = std::function<void(const Object& user, const Object& used, const Columns& columns)>;

// Adds a row, and fills its groups of columns: PREFIX_catalog, PREFIX_schema and PREFIX_name.
class NewRow {
 public:
  NewRow(const SessionFacts* session, ViewRows* rows) : session_(*session), rows_(*rows) {
    rows->AddNulls();
  }

  NewRow& Set(const std::string& column, absl::string_view value) {
    rows_.Amend({{column, Text(value)}});
    return *this;
  }
  NewRow& Name(const std::string& prefix, absl::string_view schema, absl::string_view name) {
    Set(prefix + "_catalog", session_.database());
    return Set(prefix + "_schema", schema).Set(prefix + "_name", name);
  }
  NewRow& Name(const std::string& prefix, const Object& object) {
    return Name(prefix, object.schema, object.name);
  }
  // The OID tells the overloads of a routine apart.
  NewRow& Specific(const Object& routine, const std::string& prefix = "specific") {
    return Name(prefix, routine.schema, absl::StrCat(routine.name, "_", OidOf(routine)));
  }
  NewRow& DataType(const Type& type) {
    const bool is_named = type.definition && type.definition->oid != 0;
    return Name(
        "udt",
        is_named ? type.definition->schema : SchemaOfMember(session_.catalog(), ExtensionOf(type)),
        InternalNameOf(type));
  }

 private:
  const SessionFacts& session_;
  ViewRows& rows_;
};

// Returns null unless the user owns the object.
const Object* FindOwned(const SessionFacts& session, ObjectId id) {
  const Object* const object = session.catalog().Find(id);
  return object != nullptr && Rights(session.catalog()).Owns(*object) ? object : nullptr;
}

bool OwnsType(const SessionFacts& session, const Type& type) {
  const Type named = type.array && !IsDomain(type) ? ElementTypeOf(type) : type;
  if (named.definition && named.definition->oid != 0)
    return FindOwned(session, ObjectId(named.definition->oid)) != nullptr;
  return Rights(session.catalog()).HasRightsOf(kBuiltInOwner);
}

bool IsTableOrView(const Object& object) {
  const Table* const table = object.As<Table>();
  return table != nullptr && !table->sequence && !table->is_type() &&
         !table->is_materialized_view();
}

void ForEachUseByView(const SessionFacts& session, const Visit& visit) {
  for (const Table* const view : session.catalog().database_objects()) {
    if (view->kind != Table::Kind::kView) continue;
    for (const Dependency& use : view->view->query.uses) {
      if (const Object* const used = FindOwned(session, use.object))
        visit(*view, *used, Columns(use.columns.begin(), use.columns.end()));
    }
  }
}

void ForEachUseByRoutine(const SessionFacts& session, const Visit& visit) {
  for (const Routine* const routine : session.catalog().routines()) {
    std::map<ObjectId, Columns> uses;
    ForEachDefinitionOfRoutine(*routine, [&](const Definition& definition) {
      for (const Dependency& use : definition.uses)
        uses[use.object].insert(use.columns.begin(), use.columns.end());
    });
    for (const auto& [id, columns] : uses) {
      if (const Object* const used = FindOwned(session, id)) visit(*routine, *used, columns);
    }
  }
}

void ForEachColumn(const ViewRows& rows,
                   const std::function<void(const Table&, const Column&)>& visit) {
  ForEachTable(rows, [&](const Table& table) {
    if (!IsTableOrView(table)) return;
    for (const Column& column : table.columns) {
      if (!column.hidden) visit(table, column);
    }
  });
}

void FillViewColumns(const SessionFacts& session, ViewRows* rows) {
  ForEachUseByView(session, [&](const Object& view, const Object& used, const Columns& columns) {
    if (!IsTableOrView(used)) return;
    for (const Column& column : used.As<Table>()->columns) {
      if (column.hidden || !columns.contains(column.id)) continue;
      NewRow(&session, rows).Name("view", view).Name("table", used).Set("column_name", column.name);
    }
  });
}

void FillViewRoutines(const SessionFacts& session, ViewRows* rows) {
  ForEachUseByView(session, [&](const Object& view, const Object& used, const Columns&) {
    if (Routine::HasKind(used.kind)) NewRow(&session, rows).Name("table", view).Specific(used);
  });
}

void FillGeneratedColumns(const SessionFacts& session, ViewRows* rows) {
  ForEachColumn(*rows, [&](const Table& table, const Column& column) {
    if (!column.generated() || FindOwned(session, table.id) == nullptr) return;
    for (const Column& used : table.columns) {
      if (!column.generation.Reads(table.id, used.id)) continue;
      NewRow(&session, rows)
          .Name("table", table)
          .Set("column_name", used.name)
          .Set("dependent_column", column.name);
    }
  });
}

void FillColumnDomains(const SessionFacts& session, ViewRows* rows) {
  ForEachColumn(*rows, [&](const Table& table, const Column& column) {
    if (!IsDomain(column.type) || !OwnsType(session, column.type)) return;
    NewRow(&session, rows)
        .Name("domain", column.type.definition->schema, column.type.definition->name)
        .Name("table", table)
        .Set("column_name", column.name);
  });
}

void FillColumnTypes(const SessionFacts& session, ViewRows* rows) {
  ForEachColumn(*rows, [&](const Table& table, const Column& column) {
    const Type& type = IsDomain(column.type) ? column.type.definition->base : column.type;
    if (OwnsType(session, type))
      NewRow(&session, rows).DataType(type).Name("table", table).Set("column_name", column.name);
  });
}

void FillDomainTypes(const SessionFacts& session, ViewRows* rows) {
  for (const Table* const domain : session.catalog().database_objects()) {
    if (domain->kind == Table::Kind::kDomain && OwnsType(session, domain->type.definition->base))
      NewRow(&session, rows).DataType(domain->type.definition->base).Name("domain", *domain);
  }
}

void FillCheckRoutines(const SessionFacts& session, ViewRows* rows) {
  for (const Table* const table : session.catalog().database_objects()) {
    for (const Check& check : table->checks) {
      for (const Dependency& use : check.condition.uses) {
        const Object* const used = FindOwned(session, use.object);
        if (used != nullptr && Routine::HasKind(used->kind))
          NewRow(&session, rows).Name("constraint", table->schema, check.name).Specific(*used);
      }
    }
  }
}

void FillCalledRoutines(const SessionFacts& session, ViewRows* rows) {
  ForEachUseByRoutine(session, [&](const Object& user, const Object& used, const Columns&) {
    if (Routine::HasKind(used.kind))
      NewRow(&session, rows).Specific(user).Specific(used, "routine");
  });
}

void FillRoutineSequences(const SessionFacts& session, ViewRows* rows) {
  ForEachUseByRoutine(session, [&](const Object& user, const Object& used, const Columns&) {
    if (used.kind == Object::Kind::kSequence)
      NewRow(&session, rows).Specific(user).Name("routine", user).Name("sequence", used);
  });
}

void FillRoutineTables(const SessionFacts& session, ViewRows* rows) {
  ForEachUseByRoutine(session, [&](const Object& user, const Object& used, const Columns&) {
    if (IsTableOrView(used))
      NewRow(&session, rows).Specific(user).Name("routine", user).Name("table", used);
  });
}

void FillRoutineColumns(const SessionFacts& session, ViewRows* rows) {
  ForEachUseByRoutine(session, [&](const Object& user, const Object& used, const Columns& columns) {
    if (!IsTableOrView(used)) return;
    for (const Column& column : used.As<Table>()->columns) {
      if (column.hidden || !columns.contains(column.id)) continue;
      NewRow(&session, rows)
          .Specific(user)
          .Name("routine", user)
          .Name("table", used)
          .Set("column_name", column.name);
    }
  });
}

// clang-format off
constexpr SystemView kViews[] = {
    {12527, "information_schema", "view_column_usage",
     "view_catalog name, view_schema name, view_name name, table_catalog name, "
     "table_schema name, table_name name, column_name name",
     FillViewColumns, 0, {}, runtime::Level::k3},
    {12528, "information_schema", "view_routine_usage",
     "table_catalog name, table_schema name, table_name name, specific_catalog name, "
     "specific_schema name, specific_name name",
     FillViewRoutines, 0, {}, runtime::Level::k3},
    {12529, "information_schema", "column_column_usage",
     "table_catalog name, table_schema name, table_name name, column_name name, "
     "dependent_column name",
     FillGeneratedColumns, 0, {}, runtime::Level::k3},
    {12530, "information_schema", "column_domain_usage",
     "domain_catalog name, domain_schema name, domain_name name, table_catalog name, "
     "table_schema name, table_name name, column_name name",
     FillColumnDomains, 0, {}, runtime::Level::k3},
    {12531, "information_schema", "column_udt_usage",
     "udt_catalog name, udt_schema name, udt_name name, table_catalog name, table_schema name, "
     "table_name name, column_name name",
     FillColumnTypes, 0, {}, runtime::Level::k3},
    {12532, "information_schema", "domain_udt_usage",
     "udt_catalog name, udt_schema name, udt_name name, domain_catalog name, domain_schema name, "
     "domain_name name",
     FillDomainTypes, 0, {}, runtime::Level::k3},
    {12533, "information_schema", "check_constraint_routine_usage",
     "constraint_catalog name, constraint_schema name, constraint_name name, "
     "specific_catalog name, specific_schema name, specific_name name",
     FillCheckRoutines, 0, {}, runtime::Level::k3},
    {12534, "information_schema", "routine_routine_usage",
     "specific_catalog name, specific_schema name, specific_name name, routine_catalog name, "
     "routine_schema name, routine_name name",
     FillCalledRoutines, 0, {}, runtime::Level::k3},
    {12535, "information_schema", "routine_sequence_usage",
     "specific_catalog name, specific_schema name, specific_name name, routine_catalog name, "
     "routine_schema name, routine_name name, sequence_catalog name, sequence_schema name, "
     "sequence_name name",
     FillRoutineSequences, 0, {}, runtime::Level::k3},
    {12536, "information_schema", "routine_table_usage",
     "specific_catalog name, specific_schema name, specific_name name, routine_catalog name, "
     "routine_schema name, routine_name name, table_catalog name, table_schema name, "
     "table_name name",
     FillRoutineTables, 0, {}, runtime::Level::k3},
    {12537, "information_schema", "routine_column_usage",
     "specific_catalog name, specific_schema name, specific_name name, routine_catalog name, "
     "routine_schema name, routine_name name, table_catalog name, table_schema name, "
     "table_name name, column_name name",
     FillRoutineColumns, 0, {}, runtime::Level::k3},
};
// clang-format on

}  // namespace
}  // namespace sql::standard_usage

sql::SystemViews sql::StandardUsageViews() { return standard_usage::kViews; }
